// Passes an action on to batond with the client's token, and keeps nothing of it.

import Control
import HTTPTypes
import HummingbirdCore
import struct HummingbirdCore.Response
import Synchronization
import System

final class ActionForwarder: Sendable {
  /// Each takes a thread and a connection to the agent.
  private static let mostAtOnce: Int = 4
  /// Less than `ConnectionGuard.patience`, so that the client learns of it.
  private static let patience: Duration = .seconds(8)

  private let running = Atomic<Int>(0)

  /// Answers with what the agent made of the action.
  func answer(
    _ action: Action,
    _ head: HTTPRequest,
    at path: String,
    hidesOutput: Bool = true
  ) async throws(Refusal) -> Response {
    let request = try ActionRequest(action, head)
    defer { running.subtract(1, ordering: .relaxed) }
    guard running.add(1, ordering: .relaxed).newValue <= Self.mostAtOnce else {
      throw Refusal(.serviceUnavailable, Failure(.busy, "too many actions are in progress", hint: "try again"))
    }
    switch try await Self.ask(request, at: path, hidesOutput: hidesOutput).get() {
    case .handover(let report): return try Response(json: report)
    case .maintenance(let outcome): return try Response(json: outcome)
    case .drain(let report): return try Response(json: report)
    case .failure(let failure): throw Refusal(Self.status(for: failure.code), failure)
    default: throw Refusal(.unexpected("the answer to another command"))
    }
  }

  private static func status(for code: Failure.Code) -> HTTPResponse.Status {
    switch code {
    case .badRequest: .badRequest
    case .notPermitted: .forbidden
    case .unknownGroup, .unknownNode, .unknownService: .notFound
    case .refused: .conflict
    case .timeout: .gatewayTimeout
    default: .serviceUnavailable
    }
  }

  /// Asks on a thread of its own, because the client waits.
  private static func ask(
    _ request: ActionRequest,
    at path: String,
    hidesOutput: Bool
  ) async -> Result<Control.Response, Refusal> {
    await withCheckedContinuation { continuation in
      let isStarted: Bool = SideThread.start {
        var client = ControlClient(path: path)
        client.changePatience = patience
        client.hidesOutput = hidesOutput
        do throws(ControlError) {
          continuation.resume(returning: .success(try client.ask(request.command, token: request.token)))
        } catch {
          guard case .timeout = error else { return continuation.resume(returning: .failure(Refusal(error))) }
          let failure = Failure(.timeout, "the action has not finished yet", hint: "watch the status")
          continuation.resume(returning: .success(.failure(failure)))
        }
      }
      guard !isStarted else { return }
      continuation.resume(returning: .success(.failure(Failure(.busy, "no thread is left", hint: "try again"))))
    }
  }
}

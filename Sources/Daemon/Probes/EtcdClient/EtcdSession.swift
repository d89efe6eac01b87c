// A connection to one endpoint, and which etcd cluster is behind it. Nothing is asked for a vote before that is known.

import Base
import Etcd
import Health
import NIOCore
import Protocols

/// Asks one endpoint. Lives on one event loop.
final class EtcdSession {
  typealias Completion = (Result<StoreAnswer, EtcdFault>) -> Void

  private enum Stage {
    /// With what waits for that.
    case identifying([(request: StoreRequest, completion: Completion)])
    case open(StoreIdentity)
    case closed(EtcdFault)
  }

  private let connection: EtcdConnection
  private let prefix: String
  private var stage: Stage = .identifying([])

  init(to endpoint: Endpoint, _ tls: TLSSettings?, prefix: String, on loop: any EventLoop, timeout: TimeAmount) {
    connection = EtcdConnection(to: endpoint, tls)
    self.prefix = prefix
    connection.open(on: loop, timeout: timeout)
  }

  /// Whether it takes further requests.
  var isUsable: Bool { connection.isUsable }
  /// That the server's certificate ends soon; nil when it does not.
  var warning: String? { connection.warning }
  /// The cluster that requests go to; nil before that is known, and after the end.
  var store: StoreIdentity? { if case .open(let store) = stage { store } else { nil } }

  /// Finds out which cluster this is, and lets requests go there unless `objection` has one.
  func begin(unless objection: @escaping (StoreIdentity) -> EtcdFault?) {
    identify { [self] result in
      guard case .identifying(let waiting) = stage else { return }
      switch result {
      case .failure(let fault): close(because: fault)
      case .success(let store):
        if let fault = objection(store) { return close(because: fault) }
        stage = .open(store)
        for (request, completion) in waiting { ask(request, completion) }
      }
    }
  }

  func ask(_ request: StoreRequest, _ completion: @escaping Completion) {
    switch stage {
    case .identifying(let waiting): stage = .identifying(waiting + [(request, completion)])
    case .closed(let fault): completion(.failure(fault))
    case .open(let store):
      call(request) { result in
        switch result {
        case .failure(let fault): completion(.failure(fault))
        // A proxy keeps the connection while what is behind it changes.
        case .success(let reply) where reply.cluster != nil && reply.cluster != store.cluster:
          completion(.failure(EtcdFault(text: "the endpoint answers for another etcd cluster than before")))
        case .success(let reply): completion(.success(reply.answer))
        }
      }
    }
  }

  /// Closes it; requests under way have failed.
  func close(because fault: EtcdFault) {
    let former: Stage = stage
    stage = .closed(fault)
    connection.close(because: fault)
    guard case .identifying(let waiting) = former else { return }
    for (_, completion) in waiting { completion(.failure(fault)) }
  }

  /// Asks which cluster this is now. It is read before it is written, since an etcd that is full still renews leases.
  func identify(_ completion: @escaping (Result<StoreIdentity, EtcdFault>) -> Void) {
    call(.read(prefix: StoreIdentity.key(under: prefix))) { [self] result in
      switch result {
      case .failure(let fault): completion(.failure(fault))
      case .success(let reply):
        guard let mark = mark(in: reply.answer) else { return writeMark(completion) }
        completion(.success(StoreIdentity(cluster: reply.cluster ?? 0, mark: mark)))
      }
    }
  }

  private func writeMark(_ completion: @escaping (Result<StoreIdentity, EtcdFault>) -> Void) {
    let new: UInt64 = .random(in: 1...UInt64.max)
    call(StoreIdentity.marking(with: new, under: prefix)) { [self] result in
      completion(result.map { StoreIdentity(cluster: $0.cluster ?? 0, mark: mark(in: $0.answer) ?? new) })
    }
  }

  private func mark(in answer: StoreAnswer) -> UInt64? {
    switch answer {
    case .entries(let entries), .outdated(let entries): StoreIdentity.mark(in: entries, under: prefix)
    case .lease, .changed, .failed: nil
    }
  }

  private struct Reply {
    let answer: StoreAnswer
    /// The cluster id in its header.
    let cluster: UInt64?
  }

  private func call(_ request: StoreRequest, _ completion: @escaping (Result<Reply, EtcdFault>) -> Void) {
    connection.call(request.etcdMethod, request.etcdMessage.frame, isStream: request.isRenewal) { result in
      switch result {
      case .failure(let fault): completion(.failure(fault))
      case .success(let content):
        guard let answer = request.etcdAnswer(content) else {
          return completion(.failure(EtcdFault(text: "malformed response")))
        }
        completion(.success(Reply(answer: answer, cluster: StoreAnswer.etcdCluster(in: content))))
      }
    }
  }
}

// A connection to one etcd endpoint. Requests for votes are held back until the cluster behind it has been identified.

import Base
import Etcd
import Health
import NIOCore
import Protocols

/// Identifies the etcd cluster behind one endpoint, and sends requests to it. Confined to one event loop.
final class EtcdSession {
  typealias Completion = (Result<StoreAnswer, EtcdFault>) -> Void

  private enum Stage {
    /// The etcd cluster's identity is not known yet, and these requests wait for it.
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

  var isUsable: Bool { connection.isUsable }
  /// A warning about the server's certificate, such as that it expires soon, or nil.
  var warning: String? { connection.warning }
  /// The identity of the etcd cluster. Nil until it is known, and after the connection has closed.
  var store: StoreIdentity? { if case .open(let store) = stage { store } else { nil } }

  /// Identifies the etcd cluster and sends the queued requests, or closes the connection if `objection` returns an
  /// error.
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
        // Each reply's cluster id is checked, because the cluster behind a proxy can change while the connection stays
        // open.
        case .success(let reply) where reply.cluster != nil && reply.cluster != store.cluster:
          completion(.failure(EtcdFault(text: "the endpoint answers for another etcd cluster than before")))
        case .success(let reply): completion(.success(reply.answer))
        }
      }
    }
  }

  /// Closes the connection, and fails all pending requests with `fault`.
  func close(because fault: EtcdFault) {
    let former: Stage = stage
    stage = .closed(fault)
    connection.close(because: fault)
    guard case .identifying(let waiting) = former else { return }
    for (_, completion) in waiting { completion(.failure(fault)) }
  }

  /// Fetches the etcd cluster's identity: its id and a random marker key. The marker is written only if it is missing,
  /// because an etcd that is full refuses writes but still renews leases.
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
    /// The cluster id in the header of etcd's response.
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

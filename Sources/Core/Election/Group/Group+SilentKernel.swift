// A kernel that does not answer, as while somebody holds the lock of its address tables. A node that waits for it serves
// nobody, and says that it is master all the same: the others must not wait with it.

import Base

extension Group {
  /// Lets another node serve when the kernel has kept this one waiting for too long. What the kernel does late is taken back
  /// at once, since the removal stands right behind it. Whether this node has let go.
  mutating func considerSilentKernel(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard case .master(let mastership) = state else { return false }
    // What the kernel did while this agent was away has not been read yet.
    let isDraining = context.drainingUntil.map { context.now < $0 } ?? false
    let since = isDraining ? context.now : mastership.waitsSince ?? context.now
    updateMastership { $0.waitsSince = since }
    guard !wait(for: .kernel, until: since + context.kernelPatience, context), !mayAnswerBehindTheKernel(context),
      mayHaveSuccessor(context)
    else { return false }
    let cause = "the kernel has not changed the addresses within \(context.kernelPatience.readable)"
    outbox.journal(.addressesFailed(group: settings.name, cause))
    addressPause.refuse(because: cause, at: context.now)
    handover = nil
    terms.letGo()
    outbox.effects.append(.closeGate(settings.virtualAddresses))
    let removal = remove(settings.virtualAddresses, &outbox)
    stopRouter(context, &outbox)
    let listening = State.initial(until: context.now + context.listeningTime, cleaning: removal)
    become(listening, because: .ineligible(.addressFailure(cause)), context, &outbox)
    return true
  }

  /// Whether this host may answer as long as the kernel has not removed the addresses: without a gate, once they were here.
  private func mayAnswerBehindTheKernel(_ context: Context) -> Bool { !context.isGated && hooks.notified == .master }
}

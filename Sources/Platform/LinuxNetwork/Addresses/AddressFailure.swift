// One address of many that failed while the others went through.

import Base
import System

/// One address that could not be added, removed or announced, while others of the same call may have been.
package struct AddressFailure: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Operation: String, Hashable, Sendable {
    case add
    case remove
    case announce
  }

  package let operation: Operation
  package let address: VirtualAddress
  package let cause: Errno

  package init(operation: Operation, address: VirtualAddress, cause: Errno) {
    self.operation = operation
    self.address = address
    self.cause = cause
  }

  /// `add 10.0.0.5/24 on eth0: EPERM (Operation not permitted)`
  package var description: String { "\(operation.rawValue) \(address): \(cause)" }
}

/// Why a group's VIPs would go down if the reporting node stopped now.
package enum StopObstacle: String, LenientWord {
  case noStandby = "no-standby"
  /// Only a VRRP router outside the cluster could take over.
  case unknownStandby = "unknown-standby"
  case noMajority = "no-majority"
  /// The successor's configuration lacks a VIP that stays.
  case missingAddresses = "missing-addresses"

  package static var standIn: StopObstacle { .noStandby }
}

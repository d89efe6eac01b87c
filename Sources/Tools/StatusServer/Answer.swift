// How answers are made: JSON in the schema of the command line, and errors that say what is wrong and what to do.

import Base
import Control
import HTTPTypes
import HummingbirdCore
import struct HummingbirdCore.Response
import NIOCore

extension Response {
  /// Some bytes of a type.
  init(
    _ status: HTTPResponse.Status = .ok,
    _ type: String,
    _ body: some Sequence<UInt8>,
    also headers: HTTPFields = [:]
  ) {
    var headers = headers
    headers[.contentType] = type
    self.init(status: status, headers: headers, body: ResponseBody(byteBuffer: ByteBuffer(bytes: body)))
  }

  /// A value as the command line prints it with `--json`.
  init(json value: some Encodable) throws(Refusal) {
    do throws(ProtocolError) {
      self.init(.ok, "application/json", Array((printable(try JSONText.line(value)) + "\n").utf8))
    } catch {
      throw Refusal(.internalServerError, error.failure)
    }
  }
}

struct Refusal: Error {
  let status: HTTPResponse.Status
  /// What the body says.
  let failure: Failure
  var headers: HTTPFields = [:]

  init(_ status: HTTPResponse.Status, _ failure: Failure, _ headers: HTTPFields = [:]) {
    self.status = status
    self.failure = failure
    self.headers = headers
  }

  /// The agent has not given the report that was asked for.
  init(_ error: ControlError) {
    if case .refused(let failure) = error, failure.code == .unknownGroup {
      self.init(.notFound, failure)
    } else {
      self.init(.serviceUnavailable, Failure(.noAnswer, error.description, hint: error.hint))
    }
  }

  var json: String { printable((try? JSONText.line(failure)) ?? "") + "\n" }

  var response: Response { Response(status, "application/json", json.utf8, also: headers) }
}

extension Failure.Code {
  /// The agent does not answer.
  static let noAnswer = Failure.Code(rawValue: "noAnswer")
  /// The group is in another state here.
  static let otherRole = Failure.Code(rawValue: "otherRole")
  /// There is nothing at this path.
  static let notFound = Failure.Code(rawValue: "notFound")
}

/** A unary gRPC call directly on an HTTP/2 stream. Connect's pipeline of async iterators doubles the CPU time of a call. */
import { type ClientHttp2Stream, constants, type IncomingHttpHeaders } from 'node:http2'
import {
  create,
  type DescMessage,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf'
import { Code, ConnectError } from '@connectrpc/connect'
import { percentDecoded } from '../../../api/object/percent-decoded.ts'
import type { SocketSession } from './socket-session.ts'

/** A flag for compression, and the length of the message. */
const prefixBytes = 5

/**
 * For methods that change nothing: every call that ends without a status fails as `Unavailable`, so it may be repeated.
 * Rejects with ConnectError.
 */
export async function query<I extends DescMessage, O extends DescMessage>(
  session: SocketSession,
  method: DescMethodUnary<I, O>,
  input: MessageInitShape<I>,
  timeoutMs: number,
): Promise<MessageShape<O>> {
  const message = toBinary(method.input, create(method.input, input))
  const request = Buffer.alloc(prefixBytes + message.length)
  request.writeUInt32BE(message.length, 1)
  request.set(message, prefixBytes)
  const response = await exchange(session, `/${method.parent.typeName}/${method.name}`, request, timeoutMs)
  if (response[0] !== 0 || response.length < prefixBytes || response.readUInt32BE(1) !== response.length - prefixBytes)
    throw new ConnectError(`the response to ${method.name} is not one uncompressed message`, Code.Internal)
  return fromBinary(method.output, response.subarray(prefixBytes))
}

function exchange(session: SocketSession, path: string, request: Buffer, timeoutMs: number): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
  const lost = (reason: unknown) => reject(ConnectError.from(reason, Code.Unavailable))
  const chunks: Buffer[] = []
  let stream: ClientHttp2Stream | undefined
  let ending: IncomingHttpHeaders = {}
  let isLate = false
  const timer = setTimeout(() => {
    isLate = true
    reject(new ConnectError('the operation timed out', Code.DeadlineExceeded))
    stream?.close(constants.NGHTTP2_CANCEL)
  }, timeoutMs)
  // A response without a message has its status in the first headers.
  const noteHeaders = (headers: IncomingHttpHeaders) => {
    ending = headers
  }
  const end = () => {
    const status = ending['grpc-status']
    if (status === '0') resolve(Buffer.concat(chunks))
    else if (status === undefined) lost('the call ended without a gRPC status')
    // gRPC asks clients to show a message whose encoding is broken as it is.
    else reject(new ConnectError(percentDecoded(String(ending['grpc-message'] ?? '')), codeOf(Number(status))))
  }
  const headers = { 'content-type': 'application/grpc', te: 'trailers', 'grpc-timeout': `${Math.ceil(timeoutMs)}m` }
  session
    .request('POST', path, headers, {})
    .then((opened) => {
      stream = opened.on('error', lost).on('response', noteHeaders).on('trailers', noteHeaders).on('close', end)
      stream.on('data', (chunk: Buffer) => chunks.push(chunk))
      if (isLate) stream.close(constants.NGHTTP2_CANCEL)
      else stream.end(request)
    })
    .catch(lost)
  return promise.finally(() => clearTimeout(timer))
}

const codeOf = (status: number): Code => (status in Code ? status : Code.Unknown)

/** One call of a shim's task service. It speaks ttrpc, which is protobuf in frames over a Unix socket, and has no JavaScript library. */

import { connect } from 'node:net'
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import { timestampMs } from '@bufbuild/protobuf/wkt'
import {
  WaitRequestSchema,
  WaitResponseSchema,
} from './generated/github.com/containerd/containerd/api/services/tasks/v1/tasks_pb.ts'

/** The content of a bundle's `bootstrap.json`. */
export interface ShimEndpoint {
  /** Of the task service. */
  version: number
  /** `unix://PATH`. */
  address: string
}

export interface TaskExit {
  exitCode: number
  finishedAtMs: number
}

/** The length of the content and the stream's ID, each as four bytes, then the type and the flags. */
const headerBytes = 10
const requestType = 1

function requestFrame(service: string, method: string, payload: Uint8Array): Buffer {
  const writer = new BinaryWriter()
  writer.tag(1, WireType.LengthDelimited).string(service)
  writer.tag(2, WireType.LengthDelimited).string(method)
  const content = writer.tag(3, WireType.LengthDelimited).bytes(payload).finish()
  const frame = Buffer.concat([Buffer.alloc(headerBytes), content])
  frame.writeUInt32BE(content.length, 0)
  frame.writeUInt32BE(1, 4)
  frame.writeUInt8(requestType, 8)
  return frame
}

/** A response has a status as field 1, and after a success its payload as field 2. */
function payloadOf(response: Uint8Array): Uint8Array {
  for (const reader = new BinaryReader(response); reader.pos < reader.len;) {
    const [number, type] = reader.tag()
    if (number === 2) return reader.bytes()
    reader.skip(type)
  }
  throw new Error('the shim has refused the call')
}

/** Resolves when the task has exited. The shim's messages have the same fields as those of containerd's own `Wait`. */
export async function waitForTask(shim: ShimEndpoint, id: string, signal: AbortSignal): Promise<TaskExit> {
  const request = toBinary(WaitRequestSchema, create(WaitRequestSchema, { containerId: id }))
  const socket = connect({ path: shim.address.replace('unix://', ''), signal })
  socket.write(requestFrame(`containerd.task.v${shim.version}.Task`, 'Wait', request))
  let received = Buffer.alloc(0)
  for await (const chunk of socket) {
    received = Buffer.concat([received, chunk])
    if (received.length < headerBytes || received.length < headerBytes + received.readUInt32BE()) continue
    const { exitStatus, exitedAt } = fromBinary(WaitResponseSchema, payloadOf(received.subarray(headerBytes)))
    return { exitCode: exitStatus, finishedAtMs: timestampMs(exitedAt!) }
  }
  throw new Error('the shim has closed the connection')
}

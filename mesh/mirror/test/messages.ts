/** What tests send to a pair, and read back from its disks. */
import { layoutOf } from '../header.ts'
import type { Hello, Message } from '../message.ts'
import type { Receiver } from '../ports.ts'
import type { Pair } from './pair.ts'
import { End, geometry } from './server.ts'

export const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values)

export function markedRegions({ a }: Pair): number[] {
  const bitmap = Buffer.from(a.disk.metadata.durable).readUInt16LE(layoutOf(geometry).intents)
  return Array.from({ length: 16 }, (_, region) => region).filter((region) => bitmap & (1 << region))
}

export const hello: Hello = { type: 'hello', volumeId: 'v', geometry, epoch: 1, imageId: 'x', peerId: '' }

/** Sends the messages to the standby on a new connection. */
export function tellStandby(pair: Pair, ...messages: Message[]): { end: End; receiver: Receiver } {
  const end = Object.assign(new End(pair.b), { other: new End(pair.a) })
  const receiver = pair.b.standby!.accept(end)
  for (const message of messages) receiver.receive(message)
  pair.scheduler.settle()
  return { end, receiver }
}

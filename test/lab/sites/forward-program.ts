/**
 * A program: forwards a port of this machine's loopback to the same port in the network namespace with the given name.
 * It takes the given port, or any if that is in use, and prints it.
 */
import { dlopen } from 'bun:ffi'
import { once } from 'node:events'
import { openSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'

const [name, preferredPort] = process.argv.slice(2)
const host = '127.0.0.1'
const server = createServer((client) => {
  const target = connect(client.localPort!, host)
  client.on('error', () => target.destroy())
  target.on('error', () => client.destroy())
  client.pipe(target).pipe(client)
})
const listen = (port: number) => once(server.listen(port, host), 'listening')
await listen(Number(preferredPort)).catch(() => listen(0))

// The listening socket stays outside. The process now belongs to the lab's host, and is removed with a lab that was left.
const { setns } = dlopen('libc.so.6', { setns: { args: ['i32', 'i32'], returns: 'i32' } }).symbols
if (setns(openSync(`/run/netns/${name}`, 'r'), 0) !== 0) throw new Error(`cannot enter the network of ${name}`)
process.stdout.write(`${(server.address() as AddressInfo).port}\n`)

/** Usage: dns-client.ts SERVER NAME. Asks 50 times a second until its input ends, and prints the longest wait in milliseconds. */
import { encodeQuestion } from '../../agent/network/dns/reply.ts'
import { types } from '../../agent/network/dns/wire.ts'

const [server, name] = process.argv.slice(2) as [string, string]
const lostAfterMs = 5000
const query = Uint8Array.of(0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...encodeQuestion(name, types.A)!)
let answered = (): void => {}
const socket = await Bun.udpSocket({ connect: { hostname: server, port: 53 }, socket: { data: () => answered() } })

async function timeQuery(): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<void>()
  answered = resolve
  const [timer, startMs] = [setTimeout(resolve, lostAfterMs), performance.now()]
  socket.send(query)
  await promise
  clearTimeout(timer)
  return performance.now() - startMs
}

let isAsking = true
void Bun.stdin.text().then(() => {
  isAsking = false
})
await timeQuery()
console.log('ready')
let slowestMs = 0
for (; isAsking; await Bun.sleep(20)) slowestMs = Math.max(slowestMs, await timeQuery())
console.log(slowestMs)
socket.close()

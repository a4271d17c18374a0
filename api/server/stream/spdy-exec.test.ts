import { expect, test } from 'bun:test'
import { SpdyConnection } from './spdy/connection.ts'
import { remoteCommandProtocols, SpdyExec } from './spdy-exec.ts'

/** What a client of this protocol with a terminal reads on its streams of output and of errors. */
async function run(name: string, streams: string[], exitCode: number): Promise<string[]> {
  const to = (other: () => SpdyConnection) => ({
    send: async (bytes: Buffer) => void other().receive(bytes),
    close() {},
  })
  const protocol = remoteCommandProtocols.find((one) => one.name === name)!
  const options = { container: 'main', stdin: false, stdout: true, stderr: false, tty: true }
  const session = { stdout: new Blob(['said']).stream(), exit: Promise.resolve({ exitCode }), resize() {}, close() {} }
  const [toClient, toServer] = [to(() => client), to(() => server.connection)]
  const server: SpdyExec = new SpdyExec(toClient, protocol, options, async () => session)
  const client: SpdyConnection = new SpdyConnection(toServer, () => {})
  const opened = []
  for (const type of ['stdout', 'error', ...streams]) opened.push(await client.open(new Map([['streamtype', type]])))
  const texts = await Promise.all(opened.slice(0, 2).map(({ readable }) => new Response(readable).text()))
  server.close()
  client.close()
  return texts
}

test('before v4 only a failure is told, as text; before v3 nobody waits for the size of a terminal', async () => {
  expect(await run('v4.channel.k8s.io', ['resize'], 0)).toEqual(['said', expect.stringContaining('"Success"')])
  expect(await run('v3.channel.k8s.io', ['resize'], 0)).toEqual(['said', ''])
  for (const name of ['v2.channel.k8s.io', 'channel.k8s.io']) {
    expect(await run(name, [], 3)).toEqual(['said', expect.stringMatching(/^[^{]*exit code/)])
  }
})

test('the output of a command is cancelled when its client has left', async () => {
  const cancelled = Promise.withResolvers<void>()
  const stdout = new ReadableStream<Uint8Array>({
    pull: (controller) => Bun.sleep(1).then(() => controller.enqueue(Buffer.from('y'))),
    cancel: cancelled.resolve,
  })
  const options = { container: 'main', stdin: false, stdout: true, stderr: false, tty: false }
  const session = { stdout, exit: Promise.resolve({ exitCode: 137 }), resize() {}, close() {} }
  const toClient = { send: async (bytes: Buffer) => void client.receive(bytes), close() {} }
  const server: SpdyExec = new SpdyExec(toClient, remoteCommandProtocols[0]!, options, async () => session)
  const toServer = { send: async (bytes: Buffer) => void server.connection.receive(bytes), close() {} }
  const client: SpdyConnection = new SpdyConnection(toServer, () => {})
  await client.open(new Map([['streamtype', 'error']]))
  const { readable } = await client.open(new Map([['streamtype', 'stdout']]))
  await readable.getReader().read()
  server.close()
  client.close()
  await cancelled.promise
})

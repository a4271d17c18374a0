import { afterEach, beforeEach, expect, test } from 'bun:test'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testAsRoot } from '../../../test/lab/as-root.ts'
import { openIdentity, removeLogin } from './stored-login.ts'
import { askTunnel, controlRequests, type Reached } from './tunnel-client.ts'
import { serveTunnel } from './tunnel-server.ts'

let folder: string
let file: string
let cluster: Bun.Server<undefined>
let tunnels: Promise<void>[]
let events: string[]

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skein-tunnel-'))
  file = join(folder, 'a.profile')
  writeFileSync(file, 'first')
  await openIdentity(file)
  cluster = Bun.serve({ hostname: '127.0.0.1', port: 0, fetch: () => new Response('cluster') })
  tunnels = []
  events = []
})
afterEach(async () => {
  await removeLogin(file)
  await Promise.all([...tunnels, cluster.stop(true)])
  rmSync(folder, { recursive: true })
})

/** The search begins at the cluster's own port, which is taken. */
function ask(request: string = controlRequests.ready, idleMs = 60_000): Promise<Reached> {
  const dial = async (event: string) => {
    events.push(event)
    return connect(cluster.port!, '127.0.0.1')
  }
  const openUpstream = async () => ({
    api: (port: number) => dial(`api ${port}`),
    dashboard: () => dial('dashboard'),
    ready: async () => {},
    signIn: async () => 'secret',
    close: async () => void events.push('closed'),
  })
  return askTunnel(file, cluster.port!, request, async (port) => {
    const served = await serveTunnel({ file, port, idleMs, openUpstream })
    if (served) tunnels.push(served.ended)
  })
}

const get = (port: number, tls: Bun.TLSOptions): Promise<string> =>
  fetch(`https://127.0.0.1:${port}`, { tls, keepalive: false }).then(
    (response) => response.text(),
    () => 'refused',
  )

test('concurrent clients share one tunnel beside a taken port, and nobody else gets through', async () => {
  const [{ port, identity }, second] = await Promise.all([ask(), ask()])
  expect([second.port, tunnels.length]).toEqual([port, 1])
  const stranger = await openIdentity(join(folder, 'other.profile'))
  for (const tls of [{}, stranger]) expect(await get(port, { ...tls, ca: identity.ca })).toBe('refused')
  expect(events).toEqual([])
  expect(await get(port, identity)).toBe('cluster')
  await get(port, { ...identity, serverName: 'site.skein.localhost' })
  expect(events).toEqual(['api 443', 'api 444'])
})

test('a replaced profile gets a new session', async () => {
  await ask()
  writeFileSync(file, 'second')
  await ask()
  expect(events).toEqual(['closed'])
})

test('an idle tunnel exits, but not while a connection is open', async () => {
  const { link } = await ask(controlRequests.dashboard, 1000)
  const cookie = (await fetch(link!)).headers.get('set-cookie')!.split(';')[0]
  const socket = connect(Number(new URL(link!).port), '127.0.0.1')
  socket.write(`GET / HTTP/1.1\r\nhost: a\r\ncookie: ${cookie}\r\n\r\n`)
  await once(socket, 'data')
  await Bun.sleep(1100)
  expect(events).toEqual(['dashboard'])
  socket.destroy()
  await tunnels[0]
  expect(events).toEqual(['dashboard', 'closed'])
})

test('a link works once, and the dashboard needs its cookie', async () => {
  const link = (await ask(controlRequests.dashboard)).link!
  const { origin, port } = new URL(link)
  expect(await (await fetch(link)).text()).toContain("'secret'")
  for (const url of [link, origin])
    expect((await fetch(url, { headers: { cookie: `skein-login-${port}=guess` } })).status).toBe(403)
  expect(events).toEqual([])
})

testAsRoot('another user cannot use a link', async () => {
  const link = (await ask(controlRequests.dashboard)).link!
  const curl = Bun.spawn(['setpriv', '--reuid=65534', 'curl', '-s', '--noproxy', '*', link])
  expect(await curl.stdout.text()).toContain('Run skein dashboard again')
  expect((await fetch(link)).status).toBe(200)
})

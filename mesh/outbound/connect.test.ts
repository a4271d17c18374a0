import { afterEach, expect, mock, test } from 'bun:test'
import { testAsRoot } from '../../test/lab/as-root.ts'
import { output } from '../../test/lab/command.ts'
import { directOrProxied } from './connect.ts'
import { hostProxy, usableProxy } from './proxy.ts'

const { https_proxy = '', no_proxy = '' } = process.env
const useProxy = () => Object.assign(process.env, { https_proxy: 'proxy.test:3128', no_proxy: 'near.test' })
afterEach(() => void Object.assign(process.env, { https_proxy, no_proxy }))

test('a direct connection that works is the only attempt', async () => {
  useProxy()
  const open = mock(() => Bun.sleep(20).then(() => ({ destroy() {} })))
  await directOrProxied('far.test:6444', open)
  expect(open).toHaveBeenCalledTimes(1)
})

test('the proxy overtakes a direct attempt that hangs, which is closed if it opens later', async () => {
  useProxy()
  const [late, closed] = [Promise.withResolvers<{ destroy(): void }>(), Promise.withResolvers<void>()]
  const proxied = { destroy: mock() }
  expect(await directOrProxied('far.test:6444', async (_, proxy) => (proxy ? proxied : late.promise))).toBe(proxied)
  late.resolve({ destroy: closed.resolve })
  await closed.promise
  expect(proxied.destroy).not.toHaveBeenCalled()
})

test.each(['near.test', 'localhost', '127.0.0.2', '[::1]'])('%s has no proxy', (host) => {
  useProxy()
  expect(hostProxy(new URL(`https://${host}`))).toBeUndefined()
})

test.each(['socks5://a:hush@proxy', 'http://a:hush#@proxy', 'http://a:1/hush@proxy'])(
  '%s is refused and not quoted',
  (url) => {
    expect(() => usableProxy(url)).toThrow(/^(?!.*hush).* is invalid/)
  },
)

testAsRoot(
  'all clients reach a name with both kinds of address on a slow IPv4-only line',
  async () => {
    // Each connection loses its first SYN, and so takes a second.
    const line = `ip link set lo up && mount -t tmpfs tmpfs /mnt &&
    printf '127.0.0.1 both.test\\n2001:db8::1 both.test\\n' >/mnt/hosts && mount --bind /mnt/hosts /etc/hosts &&
    nft 'table ip t { chain c { type filter hook input priority 0; tcp flags == syn numgen inc mod 2 == 0 drop; }; }' && exec "$@"`
    const program = `
    import { connectTo, openWebSocket } from '${import.meta.dir}/connect.ts'
    import { request } from '${import.meta.dir}/request.ts'
    Bun.serve({ hostname: '127.0.0.1', port: 80, websocket: { message() {} }, fetch: (r, s) => s.upgrade(r) ? undefined : new Response() })
    await connectTo('both.test', 80, AbortSignal.timeout(30_000))
    await request('http://both.test', { timeoutMs: 30_000, maxBytes: 0, isDirect: true })
    await new Promise((onopen, onerror) => Object.assign(openWebSocket('ws://both.test'), { onopen, onerror }))
    console.log('reached')
    process.exit()`
    expect(
      await output(['unshare', '--net', '--mount', 'sh', '-c', line, '-', process.execPath, '-e', program]),
    ).toContain('reached')
  },
  120_000,
)

/** A hung agent and a hung guard, on a real host with systemd and softdog. Its partner is an ordinary lab node. */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { RealServer } from '../lab/real-server.ts'
import type { Server } from '../lab/server.ts'
import { isServing, Shop, smallShop } from '../lab/sites/shop.ts'

setDefaultTimeout(900_000)

let [shop, partner, real] = [] as unknown as [Shop, Server, RealServer]
const sh = (script: string) => real.machine.output(script)
const untilWatchdog = (state: string) =>
  real.machine.until('cat /sys/class/watchdog/watchdog0/state', new RegExp(`^${state}`), 180_000)
const warnings = async () => JSON.stringify((await real.status())!.warnings)
const hangBoth = 'systemctl kill --kill-whom=main --signal=STOP skein; kill -STOP $(pidof skein-guard)'

beforeAll(async () => {
  shop = await Shop.open('hung-server', { ...smallShop, realHosts: [{}] })
  shop.patienceMs = 240_000
  ;[partner, real] = shop.servers as [Server, RealServer]
  await shop.cluster.start()
})
afterAll(() => shop?.close())

test('a missing watchdog is reported, and softdog is loaded once it is available', async () => {
  expect((await real.skein(['check'])).stdout).toMatch(/^watchdog +ok +softdog/m)
  expect(await sh('ls /sys/class/watchdog')).toBe('')
  await sh('echo install softdog /bin/false >/etc/modprobe.d/softdog.conf')
  expect((await real.skein(['check'])).stdout).toMatch(/^watchdog +lack/m)
  const labels = { app: 'db' }
  const containers = [{ name: 'main', image: 'registry.test/busybox:1', command: ['sleep', '86400'] }]
  const template = { metadata: { labels }, spec: { containers, nodeSelector: { 'kubernetes.io/hostname': real.name } } }
  await shop.create(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'retail', labels: { 'skein.local/site': 'shop' } } },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: { selector: { matchLabels: labels }, template },
    },
  )
  await shop.until('the node warns', async () => (await warnings()).includes('fencing has no watchdog'))
  await sh('rm /etc/modprobe.d/softdog.conf')
  await untilWatchdog('active')
  await shop.until('the warning ends', async () => !(await warnings()).includes('watchdog'))
  expect(await sh('cat /sys/class/watchdog/watchdog0/timeout')).toBe('12')
  const memory = await sh(
    "grep -E '^(Rss|Anonymous|Locked)' /proc/$(pidof skein-guard)/smaps_rollup; grep Mlocked /proc/meminfo",
  )
  console.log(memory)
  expect(memory).toMatch(/^Locked: +[1-9]/m)
})

test('the guard kills a hung agent, the pod keeps running, and the next agent reports it', async () => {
  await shop.until('the pod runs', async () => (await shop.pods(shop.office)).some(isServing))
  const [{ pid }, database] = [(await real.status())!, await sh("pgrep -fx 'sleep 86400'")]
  await sh(`kill -STOP ${pid}`)
  await shop.until('systemd restarts the agent', async () => (await real.status())!.pid !== pid)
  await shop.untilPaired('cluster')
  await shop.until('head office knows why', async () =>
    (await shop.office.ask('why', `node/${real.name}`)).includes('the guard killed the agent'),
  )
  expect(await sh("pgrep -fx 'sleep 86400'")).toBe(database)
})

test('the only voter is not reset, but a server that shares the vote is', async () => {
  await partner.end('SIGTERM')
  await untilWatchdog('inactive')
  await sh(`${hangBoth}; sleep 32; ${hangBoth.replaceAll('STOP', 'CONT')}`)
  await partner.start()
  await shop.untilPaired('cluster')
  // The guard did not take the time in which both stood still for a hang of the agent.
  expect(await sh('systemctl show --value --property=NRestarts skein')).toBe('1')
  expect([await sh('cat /sys/class/watchdog/watchdog0/state'), real.reboots]).toEqual(['active', 0])
  await sh(hangBoth)
  await shop.until('the watchdog resets the host', async () => real.reboots === 1)
})

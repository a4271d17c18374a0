/** Runs docs/start/one-network.md as it is written, on real hosts that imitate Ubuntu, and checks the result of each step. */
import '../lab/needs-root.ts'
import { afterAll, expect } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RequirementResult } from '../../agent/framework/feature.ts'
import { testIf } from '../lab/conditional.ts'
import { until } from '../lab/until.ts'
import { readGuide, readSteps, servers } from './guide/page.ts'
import { follow } from './guide/reader.ts'
import { expectExecutable, patienceMs, untilHealth, untilPrints, untilRisks } from './guide/results.ts'
import { chatName, openRoom, routerAddress, siteName } from './guide/room.ts'
import { World } from './guide/world.ts'

const world = new World()
afterAll(() => world.close(), 300_000)

const laptop = (script: string): Promise<string> => world.output('laptop', script)
const sql = (statement: string): string => `kubectl exec db-0 -- psql -U postgres -Atc '${statement}'`
const agentPid = '$(systemctl show --value -p MainPID skein)'
const hostValues = 'sysctl -n kernel.panic kernel.panic_on_oops net.ipv4.neigh.default.gc_thresh3'

/** The clients' lines that begin with this word. */
const reported = (word: string): string[] =>
  readFileSync(world.outside.path('clients.log'), 'utf8')
    .split('\n')
    .filter((line) => line.startsWith(word))

async function startClients(): Promise<void> {
  const program = [process.execPath, join(import.meta.dir, 'guide/chat-clients.ts'), `wss://${chatName}/`]
  const command = world.laptop.command(['env', `NODE_EXTRA_CA_CERTS=${world.home}/ca.crt`, ...program])
  world.spawn(command, world.outside.path('clients.log'))
  await until('the client listens', () => reported('listening').length > 0, patienceMs)
}

async function untilSettled(): Promise<void> {
  await untilPrints(world, 'kubectl get deployment chat', / 3\/3 +3 /)
  await untilPrints(world, 'skein volumes list', /data-db-0 .*current/)
  await untilHealth(world, 'there is no incident', ({ incidents, unknown }) => incidents.length + unknown.length === 0)
}

async function expectPreparedServer(): Promise<void> {
  const sh = (script: string): Promise<string> => world.output('server-3', script)
  const rows: RequirementResult[] = JSON.parse(await sh('skein check --output json'))
  expect(rows.filter(({ state }) => state !== 'ok')).toEqual([])
  expect(rows.find(({ item }) => item === 'name servers')!.found).toBe(`${routerAddress} (from systemd-resolved)`)
  expect(await sh(hostValues)).toBe('10\n1\n8192\n')
  // As many as 110 pods with three containers need, with one more for each program.
  await sh(`python3 -c 'import ctypes; assert all(ctypes.CDLL(None).inotify_init() > 0 for _ in range(770))'`)
  const pid = await sh(`echo ${agentPid}`)
  const update = 'f=$(readlink -f /usr/lib/*/libgcc_s.so.1); cp $f $f.new; mv $f.new $f; needrestart -l 2>&1'
  expect(await sh(update)).toMatch(/being deferred:[^:]*restart skein\.service/)
  expect(await sh(`echo ${agentPid}`)).toBe(pid)
  await sh(`ulimit -c 0; sh -c 'kill -ABRT $$'; kill -ABRT ${agentPid}`)
  await world.hosts['server-3'].machine.until(
    `test ${agentPid} != ${pid.trim()} && systemctl is-active skein`,
    /active/,
  )
  expect(await sh('cd /var/tmp; echo core.*')).toBe('core.sh\n')
}

/** By the step's number. */
const results: Record<string, () => Promise<void>> = {
  async 1() {
    for (const server of servers) expect(await world.hosts[server].status()).toMatchObject({ ready: true })
    expect(world.printed).toContain('the recovery key to /root/skein-recovery-key')
    await world.type('server-1', 'sudo cat /root/skein-recovery-key && sudo shred -u /root/skein-recovery-key')
    await expectPreparedServer()
  },
  async 2() {
    await untilPrints(world, 'kubectl get nodes', /( Ready .*){3}/s)
  },
  async 3() {
    await untilPrints(world, 'kubectl get ingress', / 192\.168\.1\.240 /)
    await untilPrints(
      world,
      `skein certificate trust >~/ca.crt && curl -fsS --cacert ~/ca.crt https://${chatName}`,
      /ok/,
    )
    await untilPrints(world, sql('create table if not exists orders as select 42'), /SELECT|CREATE/)
    await untilSettled()
    expect(await laptop('skein volumes list')).toMatch(/data-db-0 .*mirror/)
    expect(await laptop(`kubectl exec db-0 -- nslookup -type=a ${siteName}.`)).toContain(`Address: ${routerAddress}`)
    expect(await laptop('kubectl exec db-0 -- cat /proc/1/attr/current')).toContain('(enforce)')
    await startClients()
    await laptop('kubectl rollout restart deployment/chat && kubectl rollout status deployment/chat')
    await untilPrints(world, 'kubectl get pods -l app=chat -o name | wc -l', /^3/)
    expect(new Set(reported('closed'))).toEqual(new Set(['closed 1001']))
  },
  async 4() {
    await untilPrints(world, 'skein backup list', /s3:\/\/backups\/office/)
    await untilRisks(world, 'no-alert-destination', 'no-heartbeat')
  },
  async 5() {
    const query = 'wget -qO- "http://127.0.0.1:9090/api/v1/query?query=sum(skein_raft_has_leader)"'
    await untilPrints(world, `kubectl -n monitoring exec prometheus-0 -- ${query}`, /,"3"\]/)
    await untilRisks(world, 'no-alert-destination', 'no-heartbeat')
    closesBeforeUpgrade = reported('closed').length
  },
  async 6() {
    await expectExecutable(world, join(world.home, 'clone/release/skein'))
    expect([reported('closed').length, reported('failed')]).toEqual([closesBeforeUpgrade, []])
    for (const server of servers) {
      await untilSettled()
      const host = world.hosts[server]
      await world.type(server, 'sudo systemctl reboot')
      await until(`${server} reboots`, () => host.reboots > 0, patienceMs)
      await host.boot()
      await host.machine.until('systemctl is-active skein', /active/)
    }
    await untilSettled()
    await untilPrints(world, sql('table orders'), /^42$/m)
    const begun = reported('began').length
    await until('no attempt hangs', () => reported('served').length + reported('failed').length >= begun, patienceMs)
    console.log(`${reported('failed').length} of ${begun} new connections failed`)
    expect([reported('failed'), servers.map((server) => world.hosts[server].reboots)]).toEqual([[], [1, 1, 1]])
  },
}

let closesBeforeUpgrade: number

testIf(process.arch === 'x64', 'real hosts need x86-64')(
  'every command of the guide for one network works, and every step has its result',
  async () => {
    const steps = readSteps(readGuide('one-network'))
    const numbers = steps.map(({ title }) => title.split('.')[0]!)
    expect(numbers).toEqual(Object.keys(results))
    await openRoom(world)
    for (const [index, { title, blocks }] of steps.entries()) {
      for (const block of blocks) await follow(world, block)
      await results[numbers[index]!]!()
      console.log(`${new Date().toISOString()} passed: ${title}`)
    }
    await world.type('server-3', 'sudo skein uninstall --yes')
    const left = `${hostValues}; ls /etc/needrestart/conf.d | grep -c skein || true`
    expect(await world.output('server-3', left)).toBe('-1\n0\n1024\n0\n')
  },
  3_600_000,
)

/**
 * Debian 13 on a real host, with firewalld and fail2ban as they come: firewalld owns its table, and fail2ban's
 * nft writes sets that older versions cannot read. Its first boot is without the memory cgroup, as Raspberry Pi OS boots.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { resolve } from 'node:path'
import type { RequirementResult } from '../../agent/framework/feature.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { Machine } from '../lab/machine.ts'

const bootMs = 900_000
setDefaultTimeout(2400_000)

let machine: Machine

const kubectl = 'kubectl --kubeconfig /root/kubeconfig'

const pod = (name: string, limits: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'main',
        image: 'skein.local/busybox:1',
        resources: { limits },
        command: ['sh', '-c', `echo ${name} > /tmp/index.html; exec httpd -f -p 80 -h /tmp`],
      },
    ],
  },
})

const objects = [
  pod('client', {}),
  pod('server', { memory: '64Mi' }),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'server' },
    spec: { selector: { app: 'server' }, ports: [{ port: 80 }] },
  },
]

/** The rows of `skein check` that are not ok. This machine has no network, and so no name servers. */
async function complaintsOfCheck(): Promise<RequirementResult[]> {
  const { exitCode, stdout } = await machine.run('skein check --output json 2>/dev/null', 900_000)
  const findings = JSON.parse(stdout) as RequirementResult[]
  expect(exitCode).toBe(findings.some(({ state }) => state === 'fail') ? 1 : 0)
  return findings.filter(({ state, item }) => state !== 'ok' && item !== 'name servers')
}

const fromClient = (host: string) => `${kubectl} exec client -- timeout 20 wget -qO- http://${host}/`
const serverAddress = `$(${kubectl} get pod server -o 'jsonpath={.status.podIP}')`

/** By address, which takes the forward chain, and by name, which takes the input chain too. */
async function podsReachEachOther(): Promise<void> {
  await machine.until(fromClient(serverAddress), /^server$/m)
  await machine.until(fromClient('server.default.svc.cluster.local'), /^server$/m)
}

async function boot(kernelParameters = ''): Promise<void> {
  // Compiling Debian's AppArmor profiles for desktop programs takes minutes in emulation, and firewalld's start may too.
  const emulated = 'systemd.mask=apparmor.service systemd.default_timeout_start_sec=900'
  // A server's network manager pulls in this target, which starts Skein after firewalld. Side by side, firewalld would time out.
  await machine.boot(bootMs, `${emulated} systemd.wants=network.target ${kernelParameters}`)
  await machine.output('systemctl is-active firewalld')
  await machine.until('fail2ban-client set sshd banip 192.0.2.1 && nft list ruleset', /set addr-set-sshd/)
}

beforeAll(async () => {
  const files = {
    '/usr/local/bin/skein': resolve(import.meta.dir, '../../dist/skein'),
    '/usr/local/bin/kubectl': Bun.which('kubectl')!,
    '/var/lib/skein/images/busybox.tar': makeImages(['busybox'])[0]!,
  }
  machine = await Machine.create({
    name: 'debian-13',
    system: 'trixie',
    files,
    init: 'systemd',
    services: ['firewalld', 'fail2ban', 'python3-systemd'],
  })
  await boot('cgroup_disable=memory')
  expect(await machine.output('nft list table inet firewalld')).toContain('flags owner')
})

afterAll(() => machine?.remove())

test('skein check gives the remedies for the memory cgroup, and for settings that a reload would discard', async () => {
  await machine.output('firewall-cmd --add-port 2222/tcp')
  expect(await complaintsOfCheck()).toMatchObject([
    { state: 'lack', found: 'no memory controller', cost: expect.stringContaining('remove cgroup_disable=memory') },
    { state: 'fail', item: 'firewall', cost: expect.stringContaining('firewall-cmd --runtime-to-permanent') },
  ])
})

test('containers start without the memory cgroup, and skein status reports it and the firewall', async () => {
  await machine.output('skein install --dht none --recovery-key-file /root/recovery-key', 1200_000)
  await machine.until('skein status --output json', /"ready": true/, 1200_000)
  await machine.output('umask 077; skein kubeconfig > /root/kubeconfig')
  const encoded = Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects })).toString('base64')
  await machine.until(`base64 -d <<<${encoded} | ${kubectl} apply -f -`, /service\/server/)
  await machine.until(`${kubectl} get pods -o 'jsonpath={.items[*].status.phase}'`, /Running Running/)
  const status = await machine.run('skein status --strict')
  expect(status.stdout).toMatch(/no memory cgroup controller.*remove cgroup_disable=memory/)
  expect(status.stdout).toMatch(/firewall of this node refuses the traffic of pods.*firewall-cmd --reload/)
  expect(status.exitCode).not.toBe(0)
  expect((await machine.run(fromClient(serverAddress))).exitCode).not.toBe(0)
  await machine.output('firewall-cmd --query-port 2222/tcp')
})

test('after the remedy pods reach each other', async () => {
  await machine.output('firewall-cmd --runtime-to-permanent && firewall-cmd --reload')
  await podsReachEachOther()
  await machine.until('! skein status | grep firewall', /^$/)
})

test('after a reboot with the memory cgroup, pods still get through, limits hold and nothing is reported', async () => {
  await machine.shutDown()
  await boot()
  await podsReachEachOther()
  expect(await machine.output(`${kubectl} exec server -- cat /sys/fs/cgroup/memory.max`)).toBe(`${64 << 20}`)
  expect(await complaintsOfCheck()).toEqual([])
  expect(await machine.until('skein status --strict', /ready/)).not.toMatch(/cgroup|firewall/)
})

test('a node adds its policies by itself when a reload discards nothing', async () => {
  await machine.output('rm /etc/firewalld/{policies,zones}/skein-*; firewall-cmd --reload')
  await machine.until('firewall-cmd --get-policies', /skein-\w+-fw/)
  await podsReachEachOther()
  expect(await machine.output('systemctl show skein --property NRestarts --value')).toBe('0')
})

test('skein uninstall leaves nothing in firewalld, and keeps the rest', async () => {
  await machine.output('systemctl stop skein && skein uninstall', 1200_000)
  expect(
    await machine.output('ls /etc/firewalld/policies /etc/firewalld/zones; firewall-cmd --get-policies'),
  ).not.toContain('skein')
  expect(await machine.output('nft list ruleset')).not.toContain('skein')
  await machine.output('firewall-cmd --query-port 2222/tcp')
})

import { expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import type { GivenFlags } from '../framework/flags.ts'
import { defaultHardThresholds, parseThreshold } from '../worker/model/eviction-thresholds.ts'
import { nodeOptions } from './node-options.ts'

test('defaults', () => {
  const options = nodeOptions({ name: 'node-1' })
  expect<object>(options).toEqual({
    // A new feature adds options, and tests their defaults in its own folder.
    ...options,
    dataDirectory: '/var/lib/skein',
    assignment: { nodeName: 'node-1' },
    listen: [{ host: '127.0.0.1', port: 6443 }],
    apiAddresses: [],
    worker: {
      cgroupRoot: '',
      limits: expect.objectContaining({
        maxPods: 110,
        highPercent: 85,
        lowPercent: 80,
        maxLogBytes: 10 << 20,
        maxLogFiles: 5,
      }),
      unsafeSysctls: [],
      hardware: expect.objectContaining({ offersFoundDevices: true, pinsCpus: false, hasLimitedSwap: false }),
      evictionThresholds: defaultHardThresholds.map((text) => parseThreshold(text)),
    },
    mesh: { listen: { host: '0.0.0.0', port: 6444 }, advertise: [], rendezvous: [], dht: undefined },
    join: { token: undefined, replace: false },
    recoveryKeyFile: undefined,
    snapshots: { destinations: [] },
    retention: {},
    auditLimits: { maxBytes: 20e6, maxBackups: 4, maxAgeDays: 0 },
    showsSecrets: false,
  })
})

test('an address and port in brackets', () => {
  expect(nodeOptions({ name: 'a', listen: ['[::1]:6443'] }).listen).toEqual([{ host: '::1', port: 6443 }])
})

const refused: [GivenFlags, string][] = [
  [{ name: 'Node_1' }, '--name Node_1'],
  [{ name: 'a'.repeat(64) }, '--name'],
  [{ clusterCidr: '10.42.0.0' }, '--cluster-cidr 10.42.0.0: expected an IPv4 range'],
  [{ clusterCidr: '10.42.0.1/16' }, 'bits set beyond its /16'],
  [{ serviceCidr: '10.300.0.0/16' }, '--service-cidr'],
  [{ nodeCidr: '10.44.0.0/30' }, '--node-cidr'],
  [{ listen: ['6443'] }, '--listen 6443'],
  [{ listen: ['127.0.0.1:99999'] }, '--listen 127.0.0.1:99999'],
  [{ containerRuntimeEndpoint: 'containerd.sock' }, '--container-runtime-endpoint containerd.sock'],
  [{ advertise: ['shop:'] }, '--advertise shop:: expected ADDRESS or ADDRESS:PORT'],
  [{ rendezvous: ['meet'] }, '--rendezvous meet: expected ADDRESS:PORT'],
  [{ disableWorker: true }, '--disable-worker is for a cluster on one machine'],
  [{ cgroupRoot: 'skein' }, '--cgroup-root skein'],
  [{ podManifestPath: 'manifests' }, '--pod-manifest-path manifests: expected a path that begins with /'],
  [{ device: ['scale'] }, '--device scale'],
  [{ device: ['scale=/etc/hosts'] }, '--device scale=/etc/hosts'],
  [{ reservedCpus: '3-1' }, '--reserved-cpus 3-1'],
  [{ cpuManagerPolicyOptions: 'full-pcpus-only' }, '--cpu-manager-policy-options'],
  [{ swapBehavior: 'UnlimitedSwap' }, '--swap-behavior UnlimitedSwap'],
  [{ shutdownGracePeriod: '30' }, '--shutdown-grace-period 30'],
  [{ shutdownGracePeriodCriticalPods: '10s' }, '--shutdown-grace-period-critical-pods 10s'],
  [{ allowedUnsafeSysctls: ['net.core.*,vm.swappiness'] }, '--allowed-unsafe-sysctls vm.swappiness'],
  [{ allowedUnsafeSysctls: ['*'] }, '--allowed-unsafe-sysctls *'],
  [{ evictionHard: ['memory<1Mi'] }, '--eviction-hard memory<1Mi: expected one of'],
  [{ evictionSoft: ['memory.available<1Mi'] }, 'expected a grace period'],
  [{ auditLogMaxsize: '0' }, '--audit-log-maxsize 0: expected a whole number from 1'],
  [{ clusterDomain: 'cluster..local' }, '--cluster-domain'],
]

test.each(refused)('%p is refused with one line', (flags, message) => {
  expect(() => nodeOptions({ name: 'node-1', ...flags })).toThrow(message)
})

test("the manifests, which every command loads, import no package and none of the core components' flags", () => {
  const transpiler = new Bun.Transpiler({ loader: 'ts' })
  const loaded = new Set([join(import.meta.dir, 'features.ts')])
  const packages = new Set<string>()
  for (const file of loaded) {
    for (const { kind, path } of transpiler.scan(readFileSync(file)).imports) {
      if (kind !== 'import-statement') continue
      if (path.startsWith('.')) loaded.add(join(dirname(file), path))
      else packages.add(path)
    }
  }
  const files = [...loaded].map((file) => relative(join(import.meta.dir, '../..'), file))
  expect(files).toContain('agent/feature/data/backup/flags.ts')
  expect([...packages]).toEqual(['node:path'])
  expect(files.filter((file) => /^(api|mesh|agent\/(cluster|worker))\//.test(file))).toEqual([])
})

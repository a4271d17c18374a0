// Rotation: bookworm
/**
 * Runs the worker's tests with root, and the demo's scene, inside a real host. So they meet systemd and cgroup v2, whatever
 * this machine has. SKEIN_GROUP chooses `bookworm` or `trixie`, and the pattern of `scripts/test --long` chooses files.
 */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { cacheDirectory } from '../../scripts/inputs/cache.ts'
import { importGraph } from '../../scripts/testing/dependencies.ts'
import { bunSettings } from '../../scripts/testing/job.ts'
import { chosenParts, root } from '../../scripts/testing/parts.ts'
import { privilegesOf } from '../../scripts/testing/privileges.ts'
import { readRepository } from '../../scripts/testing/repository.ts'
import { fetchRegistry } from '../fixtures/registry/registry.ts'
import { selectGroups } from '../lab/groups.ts'
import { quote } from '../lab/machine/ssh.ts'
import { Machine } from '../lab/machine.ts'

const limitMs = 1800_000
setDefaultTimeout(limitMs)

const files = chosenParts(['agent/worker', 'test/cluster/protected-shop.test.ts'])
  .flatMap((part) => part.files)
  .filter(privilegesOf(importGraph(readRepository(root))).usesRoot)
  .filter((file) => new RegExp(process.env.SKEIN_PATTERN ?? '').test(file))

const environment = Object.entries({
  ...bunSettings,
  XDG_CACHE_HOME: cacheDirectory('..'),
  // Debian 13 keeps /tmp in memory.
  TMPDIR: '/var/tmp',
}).map(([name, value]) => `${name}=${value}`)

describe.each(selectGroups([{ name: 'bookworm' }, { name: 'trixie' }] as const).map(({ name }) => name))(
  '%s',
  (system) => {
    let machine: Machine
    beforeAll(async () => {
      // The machine has no network.
      fetchRegistry()
      machine = await Machine.create({
        name: 'tests',
        init: 'systemd',
        system,
        services: ['curl', 'openssl', 'zstd'],
        files: { '/usr/local/bin/bun': process.execPath, '/usr/local/bin/kubectl': Bun.which('kubectl')! },
        shares: [root, cacheDirectory('')],
        memoryMb: 3072,
        diskGigabytes: 16,
      })
      await machine.boot()
    })
    afterAll(() => machine?.remove())

    test.each(files)('%s', async (file) => {
      const command = quote(['env', `--chdir=${root}`, ...environment, 'bun', 'test', '--timeout=120000', `./${file}`])
      expect(await machine.output(command, limitMs)).toMatch(/^ [1-9]\d* pass$/m)
    })
  },
)

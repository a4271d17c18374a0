/** Runs `skein` as a process, on a real pseudo-terminal, against an admin socket that records what is destroyed. */

import { afterAll, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { listAwaitedCall, listNodesCall, showTimeCall } from '../cluster/rpc.ts'
import { keyStatusCall, rotateKeysCall } from '../feature/access/keys/rpc.ts'
import { targetNodeCall, upCall } from '../feature/applications/compose/model/rpc.ts'
import {
  forgetCall,
  listBackupsCall,
  planForgetCall,
  planReplaceCall,
  restoreCall,
} from '../feature/data/backup/volume/model/rpc.ts'
import { overviewCall } from '../feature/data/volumes/rpc.ts'
import { convertCall } from '../feature/data/volumes/source/fill/rpc.ts'
import { invitationTargetsCall } from '../feature/operations/rejoin/rpc.ts'
import { planProtectAllCall, planProtectionCall } from '../feature/sites/sites/protect/rpc.ts'
import { AdminRegistry, handle } from '../framework/admin-rpc.ts'
import { serveAdmin } from '../framework/admin-socket/server.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import { listVolumesCall } from '../worker/rpc.ts'
import { runCommandLine } from './command-line.ts'
import { replacedVolumeWarnings } from './commands/replaced-server.ts'

const { root, run, adminSocket } = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-confirm-')))
mkdirSync(run)
let forgotten: string[] = []
let started: string[] = []
let exposures: string[] = []
const server = await serveAdmin(
  adminSocket,
  new AdminRegistry([
    handle(planForgetCall, () => [{ id: '3f9c1a7be204', destination: '/mnt/usb' }]),
    handle(planReplaceCall, () => ({
      node: 's2',
      id: '3f9c1a7be204',
      time: '2030-01-31T02:00:00.1Z',
      sizeBytes: 5,
      destination: '/mnt/usb',
    })),
    handle(restoreCall, async function* ({ claim }) {
      const backup = { time: '2030-01-31T02:00:00.1Z', consistency: 'crash', sizeBytes: 5 }
      yield { outcome: { claim, node: 's2', destination: '/mnt/usb', backup } } as never
    }),
    handle(listBackupsCall, () => ({ volumes: [], backups: [], problems: [] })),
    handle(listVolumesCall, () => ({
      folders: ['shop', 'office'].map(
        (namespace) => ({ name: namespace, path: namespace, state: 'bound', owner: { namespace } }) as never,
      ),
    })),
    handle(listNodesCall, () => [{ name: 's2', state: 'away' } as never]),
    handle(showTimeCall, () => ({ cluster: '2040', clocks: '2030' })),
    handle(keyStatusCall, () => ({ active: 1 }) as never),
    handle(rotateKeysCall, ({ isDryRun }) => {
      if (!isDryRun) forgotten.push('the keys')
      return { warnings: [] }
    }),
    handle(listAwaitedCall, () => [{ name: 's3', state: 'awaited', role: 'peer' } as never]),
    handle(invitationTargetsCall, () => ({ lineage: '', keys: [] })),
    handle(
      overviewCall,
      () =>
        ({
          summaries: [
            { namespace: 'shop', pvc: 'db', mode: 'local-path', primary: 's2' },
            {
              namespace: 'shop',
              pvc: 'files',
              mode: 'local-path',
              primary: 's4',
              lastBackup: '2030-01-31T02:00:00.1Z',
            },
          ],
          deleted: [
            {
              name: 'pvc-older',
              namespace: 'shop',
              pvc: 'data',
              deletedAt: '2030-01-31T01:00:00Z',
              nodes: ['s2', 's1'],
            },
            { name: 'pvc-newer', namespace: 'shop', pvc: 'data', deletedAt: '2030-01-31T03:00:00Z', nodes: ['s1'] },
            { name: 'pvc-other', namespace: 'shop', pvc: 'db', deletedAt: '2030-01-31T03:00:00Z', nodes: ['s2'] },
          ],
        }) as never,
    ),
    handle(convertCall, async function* ({ pvc, storageClass = '' }) {
      started.push(pvc)
      yield { result: { pvc, storageClass, volume: 'pvc-1' } }
    }),
    handle(planProtectAllCall, () => ({ steps: [], namespaces: ['shop'], unprotected: [] })),
    handle(planProtectionCall, () => ({ steps: ['convert the PVC data'] }) as never),
    handle(targetNodeCall, () => ({
      name: 's1',
      hasDockerSettings: true,
      ingress: { nodeCidr: '10.44.0.0/16', isEnabled: true, services: [] },
      exposures,
    })),
    handle(upCall, async function* ({ plan }) {
      started.push(plan.namespace)
      yield { subject: 'web', message: 'created' }
    }),
    handle(forgetCall, ({ claim }) => ({ removed: forgotten.push(claim) })),
  ]),
)
beforeEach(() => {
  forgotten = []
  started = []
  exposures = []
})
afterAll(async () => {
  await server.stop()
  rmSync(root, { recursive: true })
})

const forget = 'volumes forget shop/data --keep 0'
const effect = 'permanently delete the backup 3f9c1a7b of shop/data (unreadable) from /mnt/usb'
const argvOf = (line: string): string[] => [...line.split(' '), '--data-dir', root]

async function onTerminal(line: string, keys: string): Promise<{ status: number; screen: string }> {
  let screen = ''
  const child = Bun.spawn([process.execPath, join(import.meta.dir, '../main.ts'), ...argvOf(line)], {
    terminal: {
      data(terminal, bytes) {
        screen += Buffer.from(bytes).toString()
        if (screen.endsWith('[y/N] ')) terminal.write(keys)
      },
    },
  })
  const status = await child.exited
  child.terminal!.close()
  return { status, screen }
}

async function inScript(line: string): Promise<string> {
  const parts: string[] = []
  const out = (text: string) => void parts.push(text)
  const terminal = { out, err: out, isOutTerminal: false, isErrTerminal: false, env: {} }
  return `${await runCommandLine(argvOf(line), terminal)} ${parts.join('')}`
}

test.each([
  ['yes', 'y\r', 0, ['shop/data']],
  ['Enter', '\r', 1, []],
  ['Ctrl-D', '\x04', 1, []],
  ['Ctrl-C', '\x03', 130, []],
])(
  'a terminal shows the backups and asks: %s',
  async (_name, keys, status, expected) => {
    expect(await onTerminal(forget, keys)).toEqual({ status, screen: expect.stringContaining(effect) })
    expect(forgotten).toEqual(expected)
  },
  60_000,
)

test.each([
  ['time correct', /from 2040 to 2030.*delete the Kubernetes Events/s],
  ['keys rotate', /revoke all join tokens.*full backup/s],
  ['uninstall --state', /lost if this is its last node.*leave no backup.*recovery key/s],
])(
  '%s shows what cannot be undone, and asks',
  async (line, effects) => {
    const { status, screen } = await onTerminal(line, '\r')
    expect([status, screen, forgotten]).toEqual([1, expect.stringMatching(effects), []])
    expect(screen).toContain('nothing was changed')
  },
  60_000,
)

test('--yes and scripts are not asked', async () => {
  expect((await onTerminal(`${forget} -y`, 'n\r')).status).toBe(0)
  expect(await inScript(forget)).toBe('0 backups of shop/data removed: 2\n')
}, 60_000)

test('--dry-run changes nothing, even with --yes', async () => {
  expect(await inScript(`${forget} --dry-run --yes`)).toBe(
    `0 This would:\n  - ${effect}\nNothing was changed (dry run).\n`,
  )
  expect(JSON.parse((await inScript(`${forget} --dry-run -o json`)).slice(2))).toEqual({
    dryRun: true,
    effects: [effect],
  })
  expect(forgotten).toEqual([])
})

test('the removal of a node names its volumes, and says what is unknown', async () => {
  expect(await inScript('node remove s2 --force --dry-run')).toMatch(
    /s2 \(down\).*lose this data: unknown.*leave behind this local-path volume: shop\/db \(last backup: none\)/s,
  )
  expect((await inScript('node remove s2 --dry-run')).match(/undo cannot return it: .*/g)).toEqual([
    'undo cannot return it: shop/db',
  ])
})

test('a restore names the backup that replaces the data, and checks its flags first', async () => {
  const restore = 'volumes restore shop/data --replace --dry-run'
  expect(await inScript(restore)).toMatch(/on s2 to the trash.*3f9c1a7b \(2030-01-31T02:00:00Z/s)
  expect(await inScript(`${restore} --as-of soon`)).toStartWith('1 skein: --as-of: expected')
})

test.each(['--dry-run', '--yes'])('a restore with %s says that the trash has newer data', async (flag) => {
  const text = await inScript(`volumes restore shop/data --replace ${flag}`)
  expect(text).toMatch(/^0 .*newer than this backup.*skein volumes undelete pvc-newer/s)
  expect(text).not.toMatch(/pvc-older|pvc-other/)
})

test("the replacement of a server names its volumes and their backups' age, and says to keep the disk", async () => {
  const warnings = (node: string, dataDir = root) =>
    replacedVolumeWarnings(dataDir, node, Date.parse('2030-01-31T02:30:01Z'))
  const keep = expect.stringContaining("keep the old server's disk")
  expect(await warnings('s4')).toEqual([expect.stringMatching(/shop\/files .* 2030-01-31T02:00:00Z \(30m old\)/), keep])
  expect(await warnings('s2')).toEqual([expect.stringMatching(/shop\/db .* no recorded backup/), keep])
  expect(await warnings('s5')).toEqual([])
  expect(await warnings('s4', run)).toEqual([expect.stringContaining('skein volumes list --node s4'), keep])
})

test('-n limits the list of volumes', async () => {
  expect(JSON.parse((await inScript('volumes list -n shop -o json --log-level error')).slice(2))).toMatchObject({
    folders: [{ name: 'shop' }],
  })
})

test('-n completes a name, and never changes or widens its meaning', async () => {
  await inScript('volumes -n shop forget data --keep 0')
  expect(await inScript(`${forget} -n office`)).toStartWith('2 skein: shop/data is not in the namespace office')
  expect(await inScript('volumes restore --lost -n shop')).toStartWith('2 skein: -n needs a name')
  expect(forgotten).toEqual(['shop/data'])
})

test('a conversion asks before it restarts pods, except in a script', async () => {
  const convert = 'volumes convert shop/data --class copied'
  const screen = expect.stringMatching(/restart the pods.*PodDisruptionBudget.*twice the data.*cannot be undone/s)
  expect(await onTerminal(convert, '\r')).toEqual({ status: 1, screen })
  expect(await onTerminal('protect --all', '\r')).toEqual({
    status: 1,
    screen: expect.stringMatching(/shop: convert the PVC data.*nothing was changed/s),
  })
  expect(started).toEqual([])
  expect(await inScript(convert)).toStartWith('0 PVC shop/data is ready')
}, 60_000)

test('skein up asks before new access to the server and new routes, except in a script', async () => {
  const directory = join(root, 'wiki')
  mkdirSync(directory)
  symlinkSync('/etc', join(directory, 'link'))
  const labels = ['traefik.enable=true', 'traefik.http.routers.w.rule=Host(`wiki.example.com`)']
  const web = { image: 'web', restart: 'always', privileged: true, expose: [80], labels }
  const volumes = ['./data:/data', './link/ssh:/keys:ro', '/srv:/srv']
  writeFileSync(join(directory, 'compose.yaml'), JSON.stringify({ services: { web: { ...web, volumes } } }))
  const { status, screen } = await onTerminal(`up ${directory}`, '\r')
  exposures = screen.match(/(?<=^ {2}- )[^\r\n]+/gm)!
  expect([status, started, ...exposures]).toEqual([
    1,
    [],
    'give web full control of the server, as a privileged container',
    `give web read access to the server's ${directory}/link/ssh`,
    "give web write access to the server's /srv",
    'publish http://wiki.example.com/ on every node, without any middleware',
    'publish https://wiki.example.com/ on every node, without any middleware',
  ])
  expect((await onTerminal(`up ${directory}`, '\r')).status).toBe(0)
  exposures = []
  expect(await inScript(`up ${directory}`)).toStartWith('0 ')
  expect(started).toEqual(['wiki', 'wiki'])
}, 60_000)

test.each(['admit', 'remove'])(
  'node %s asks before volumes stop waiting for an awaited full peer',
  async (verb) => {
    const screen = expect.stringMatching(/let volumes start .* joined after the backup.*nothing was changed/s)
    expect(await onTerminal(`node ${verb} s3`, '\r')).toEqual({ status: 1, screen })
    expect(await inScript(`node ${verb} s2 --dry-run`)).not.toContain('let volumes start')
  },
  60_000,
)

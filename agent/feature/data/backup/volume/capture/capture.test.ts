import { afterAll, describe, expect, test } from 'bun:test'
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { until } from '../../../../../../test/lab/until.ts'
import { openTreeWithoutLinks } from '../../../../../worker/host/mount.ts'
import { freeze, isFrozen } from '../../../../../worker/pod-freeze.ts'
import { hierarchies, testCgroup } from '../test/test-cgroup.ts'
import { markBusyFiles } from './busy-files.ts'
import { type Exec, type PodHook, recordRelease, release, releaseFileIn, releaseRecorded } from './hooks.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-capture-'))
afterAll(() => rmSync(root, { recursive: true }))

describe.each(hierarchies)('a freeze in %s', (hierarchy) => {
  test('pauses probes, and reports whether it held', async () => {
    await using pod = testCgroup(['sleep', '600'], hierarchy)
    let pauses = 0
    const pauseProbes = () => {
      pauses++
      return () => pauses--
    }
    const thaw = await freeze([{ ...pod, pauseProbes }], 600_000)
    expect([isFrozen(pod.freezer), pauses]).toEqual([true, 1])
    expect([(await thaw()).hasHeld, isFrozen(pod.freezer), pauses]).toEqual([true, false, 0])
    const late = await freeze([{ ...pod, pauseProbes }], 50)
    await until('the limit ends the freeze', () => pauses === 0)
    expect([isFrozen(pod.freezer), (await late()).hasHeld]).toEqual([false, false])
  })

  test.each([
    ['SIGKILL', 600_000],
    ['SIGSTOP', 500],
  ])(
    'ends after the agent gets %s',
    async (signal, limitMs) => {
      await using pod = testCgroup(['sleep', '600'], hierarchy)
      const script = `const { freeze } = await import('${import.meta.dir}/../../../../../worker/pod-freeze.ts')
      await freeze([{ freezer: '${pod.freezer}', pauseProbes: () => () => {} }], ${limitMs})
      console.log('frozen')
      process.kill(process.pid, '${signal}')`
      const agent = Bun.spawn([process.execPath, '-e', script])
      expect((await agent.stdout.getReader().read()).done).toBe(false)
      await until('the pod thaws', () => !isFrozen(pod.freezer)).finally(() => agent.kill('SIGKILL'))
    },
    120_000,
  )
})

const exec: Exec = async () => ({ exit: Promise.resolve({ exitCode: 7 }), resize() {}, close() {} })
const hookOf = (name: string) => ({ phase: 'post', pod: { name }, timeoutMs: 60_000 }) as PodHook

test('the next agent thaws the pods and runs their post-backup commands, once', async () => {
  await using pod = testCgroup(['sleep', '600'])
  const file = releaseFileIn(root)
  writeFileSync(file, JSON.stringify({ freezers: [pod.freezer], hooks: [hookOf('db')] }))
  const thaw = await freeze([{ ...pod, pauseProbes: () => () => {} }], 600_000)
  expect(await releaseRecorded(file, exec)).toEqual(['the post-backup command of pod db failed: exit status 7'])
  expect([isFrozen(pod.freezer), await releaseRecorded(file, exec)]).toEqual([false, []])
  await thaw()
})

test('concurrent backups share the file', async () => {
  const file = releaseFileIn(root)
  const stored = () => Bun.file(join(root, 'release.json')).json()
  const first = { freezers: [], hooks: [hookOf('a')] }
  const second = { freezers: [join(root, 'gone/cgroup.freeze')], hooks: [hookOf('b')] }
  await Promise.all([recordRelease(file, first), recordRelease(file, second)])
  expect(await stored()).toEqual({ ...second, hooks: [hookOf('a'), hookOf('b')] })
  await release(file, exec, first)
  expect(await stored()).toEqual(second)
  await release(file, exec, second)
  expect(existsSync(file)).toBe(false)
})

test('a file that is mapped for writing counts as changed', async () => {
  const file = join(root, 'mapped')
  writeFileSync(file, 'a')
  await using pod = testCgroup([
    process.execPath,
    '-e',
    `globalThis.map = Bun.mmap('${file}'); map[0] = 98; await Bun.sleep(600000)`,
  ])
  await until('it is written', () => readFileSync(file, 'utf8') === 'b' && Date.now() > statSync(file).ctimeMs + 20)
  const { dev, ctimeMs } = statSync(file)
  await markBusyFiles(dirname(pod.freezer), dev, Number.POSITIVE_INFINITY)
  expect(statSync(file).ctimeMs).toBeGreaterThan(ctimeMs)
}, 120_000)

test('a link that appears during a backup is not followed', () => {
  mkdirSync(join(root, 'volume'))
  writeFileSync(join(root, 'outside'), '')
  const tree = openTreeWithoutLinks(join(root, 'volume'))
  symlinkSync(root, join(root, 'volume/folder'))
  expect(() => readFileSync(`/proc/self/fd/${tree}/folder/outside`)).toThrow('ELOOP')
  closeSync(tree)
})

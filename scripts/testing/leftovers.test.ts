import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { LeftoverWatch } from './leftovers.ts'

let machine: string
beforeEach(() => {
  machine = mkdtempSync(join(tmpdir(), 'skein-leftovers-'))
})
afterEach(() => rmSync(machine, { recursive: true }))

function put(path: string, text = ''): void {
  mkdirSync(dirname(join(machine, path)), { recursive: true })
  writeFileSync(join(machine, path), text)
}

/** Runs a job with the process ID 77, beside an agent with this parent. */
function leftBeside(parent: number) {
  put('netns/earlier')
  put('proc/500/stat', `500 (skein) S ${parent} 0`)
  const watch = new LeftoverWatch({
    namespaces: join(machine, 'netns'),
    blockDevices: join(machine, 'block'),
    dataDirectory: join(machine, 'data'),
    processes: join(machine, 'proc'),
  })
  const ended = watch.track('cluster/join', 77)
  for (const path of ['netns/skein-join-77-s1', 'netns/skein-join-770-s1', 'netns/removed', 'data/token']) put(path)
  put('block/loop3/loop/backing_file', '/tmp/skein-lab-join-77/disk (deleted)\n')
  ended()
  rmSync(join(machine, 'netns/removed'))
  const { own, unattributed } = watch.finish()
  return { own: own.sort(), unattributed: unattributed.sort() }
}

const named = [
  'loop device /dev/loop3 on /tmp/skein-lab-join-77/disk, of cluster/join',
  'network namespace skein-join-77-s1, of cluster/join',
]
const unnamed = () => [
  `file ${machine}/data/token, which appeared during cluster/join`,
  'network namespace skein-join-770-s1, which appeared during cluster/join',
]

test('a run that had the machine to itself owns everything new', () => {
  expect(leftBeside(process.pid)).toEqual({ own: [...named, ...unnamed()].sort(), unattributed: [] })
})

test('beside another node, a run owns only what has its process IDs', () => {
  expect(leftBeside(1)).toEqual({ own: named, unattributed: unnamed() })
})

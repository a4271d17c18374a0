import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readContainerUsage } from './cgroup-usage.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-cgroup-'))
afterAll(() => rmSync(directory, { recursive: true }))

const id = 'ab12'.repeat(16)

/** A folder for the pod, with the files of its container as the kernel writes them. */
function podWith(name: string, container: string, files: Record<string, string>): string {
  const pod = join(directory, name)
  mkdirSync(join(pod, container), { recursive: true })
  for (const [file, text] of Object.entries(files)) writeFileSync(join(pod, container, file), text)
  return pod
}

test('of both versions, under the names that runtimes give', () => {
  const cpu = podWith('cpuacct', id, { 'cpuacct.usage': '123456789\n' })
  const stat = 'cache 5000\ninactive_file 1\ntotal_cache 5000\ntotal_inactive_file 4096\n'
  const oom = { 'memory.oom_control': 'oom_kill_disable 0\nunder_oom 0\noom_kill 2\n' }
  const memory = podWith('memory', id, { ...oom, 'memory.usage_in_bytes': '12288\n', 'memory.stat': stat })
  const use = { cpuNanos: 123_456_789, workingSetBytes: 8192, oomKills: 2 }
  expect(readContainerUsage({ cpu, memory }, id, 1)).toEqual(use)

  const pod = podWith('unified', `cri-containerd-${id}.scope`, {
    'cpu.stat': 'usage_usec 2500\nuser_usec 2000\nsystem_usec 500\n',
    'memory.current': '12288\n',
    'memory.stat': 'anon 8000\nfile 5000\ninactive_anon 77\ninactive_file 4096\nactive_file 3\n',
  })
  expect(readContainerUsage({ cpu: pod, memory: pod }, id, 2)).toEqual({ cpuNanos: 2_500_000, workingSetBytes: 8192 })
})

test('nothing is told of what is gone or not counted', () => {
  const pod = podWith('half', id, { 'cpu.stat': 'usage_usec 2500\n' })
  expect(readContainerUsage({ cpu: pod, memory: pod }, id, 2)).toBeUndefined()
  expect(readContainerUsage({ cpu: pod, memory: pod }, 'cd34', 2)).toBeUndefined()
  expect(readContainerUsage({ cpu: '/nowhere', memory: '/nowhere' }, id, 1)).toBeUndefined()
})

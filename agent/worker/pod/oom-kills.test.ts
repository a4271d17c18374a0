import { expect, test } from 'bun:test'
import type { ContainerState } from '../model/state.ts'
import { OomKills } from './oom-kills.ts'

const exited = (id: string, reason = 'Error', exitCode = 137) =>
  ({ id, state: 'exited', exitCode, reason }) as ContainerState

function watch(count: number, pod = {}) {
  const kills = new OomKills(() => count)
  return (nextCount: number, ...containers: ContainerState[]) => {
    count = nextCount
    kills.correct(pod, containers)
    return containers.map(({ reason }) => reason)
  }
}

test("a kill that only the pod's cgroup has counted is an OOM kill, and the next kill is not", () => {
  const read = watch(0)
  read(0)
  const first = exited('a')
  expect(read(2, first, exited('failed', 'Error', 1))).toEqual(['OOMKilled', 'Error'])
  expect(read(2, first, exited('b'))).toEqual(['OOMKilled', 'Error'])
})

test('a kill that the runtime has reported is not given to another container', () => {
  const read = watch(0)
  read(0)
  expect(read(1, exited('a', 'OOMKilled'), exited('b'))).toEqual(['OOMKilled', 'Error'])
})

test('a restarted agent keeps the reasons of the status', () => {
  const terminated = { reason: 'OOMKilled', containerID: 'containerd://a' }
  const read = watch(1, { status: { containerStatuses: [{ lastState: { terminated } }] } })
  expect(read(1, exited('a'), exited('b'))).toEqual(['OOMKilled', 'Error'])
})

import { expect, test } from 'bun:test'
import { CpuStarvation, cpuSampleMs } from './cpu-starvation.ts'

/** The shares of an interval in which the thread ran and waited. A frozen or suspended process looks idle. */
const loads: Record<string, [number, number]> = { i: [0.01, 0], b: [0.3, 0.7], s: [0.03, 0.9], e: [0.05, 0.35] }

test.each([
  ['an idle thread', 'iiiiii', '......'],
  ['a busy machine', 'bbbbbb', '.ccccc'],
  ['a short peak', 'iiiissii', '....cc..'],
  ['a slow start', 'ssss', '.ccc'],
  ['starvation that ends', 'iiiissssiiii', '....ccSSSS..'],
  ['starvation that eases', 'ssssseeeee', '.cccSSSSSS'],
])('%s is contended (c) or starved (S) in the right intervals', (_, intervals, expected) => {
  const cpu = new CpuStarvation()
  const total = { atMs: 0, ranMs: 0, waitedMs: 0 }
  const states = [...intervals].map((name) => {
    total.atMs += cpuSampleMs
    total.ranMs += loads[name]![0] * cpuSampleMs
    total.waitedMs += loads[name]![1] * cpuSampleMs
    cpu.sample({ ...total })
    if (cpu.isStarved) return 'S'
    return cpu.isContended ? 'c' : '.'
  })
  expect(states.join('')).toBe(expected)
})

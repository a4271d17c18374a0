import { expect, test } from 'bun:test'
import { join } from 'node:path'
import type { PodSpec } from '../../schema/generated/types/core-v1.ts'
import { textOf, violationsOf } from './checks.ts'
import type { Level } from './policy.ts'
import { checkedPod } from './violation.ts'

/** By judge.go beside it: what upstream says, from which release on. */
interface Line extends Record<Exclude<Level, 'privileged'>, (number | string)[]> {
  annotations?: Record<string, string>
  spec: PodSpec
}

const newest = 36

test("the pods of upstream's tests are judged as there, at each level of each release", async () => {
  const file = join(import.meta.dir, '../../../test/fixtures/pod-security/pods.gz')
  const text = new TextDecoder().decode(Bun.gunzipSync(await Bun.file(file).bytes()))
  const lines = text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Line)
  expect(lines.length).toBeGreaterThan(300)
  for (const { annotations, spec, ...said } of lines) {
    const pod = checkedPod({ annotations }, spec)
    for (const level of ['baseline', 'restricted'] as const) {
      const spans: (number | string)[] = []
      for (const minor of [...Array(newest + 1).keys(), Number.POSITIVE_INFINITY]) {
        const found = textOf(violationsOf(pod, { level, minor }))
        if (found !== spans.at(-1)) spans.push(minor, found)
      }
      expect({ spec, level, spans }).toEqual({ spec, level, spans: said[level] })
    }
  }
})

import { expect, test } from 'bun:test'
import { resourceMetrics, statsSummary } from './summary.ts'
import { readNodeUsage } from './usage.ts'

test('samples carry whole milliseconds, as the format demands, whatever cluster time says', async () => {
  const text = resourceMetrics(await readNodeUsage('/', 1_798_226_712_263.3337), [])
  expect(text).toMatch(/^node_cpu_usage_seconds_total \S+ 1798226712263$/m)
})

test("the node's summary has the whole numbers that Kubernetes' own readers take for granted", async () => {
  const { node } = JSON.parse(JSON.stringify(statsSummary('one', await readNodeUsage('/', 0), [])))
  const { usageBytes, workingSetBytes, rssBytes } = node.memory
  for (const figure of [usageBytes, workingSetBytes, rssBytes, node.cpu.usageCoreNanoSeconds]) {
    expect(String(figure)).toMatch(/^[1-9]\d*$/)
  }
})

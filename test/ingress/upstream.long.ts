import { expect, test } from 'bun:test'
import { TestedCluster } from '../conformance/cluster.ts'
import { build } from '../conformance/programs.ts'

test(
  "Kubernetes' own tests of Ingress and IngressClass",
  async () => {
    await build()
    const cluster = await TestedCluster.open('ing', 1)
    try {
      const report = await cluster.run({ name: 'ingress', focus: 'sig-network\\] (Default)?Ingress', processes: 1 })
      expect(report).toMatchObject({ passed: 6, failures: [] })
    } finally {
      await cluster.close()
    }
  },
  4 * 3600_000,
)

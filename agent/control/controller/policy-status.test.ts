import { afterEach, expect, test } from 'bun:test'
import { customresourcedefinitions, validatingadmissionpolicies } from '../../../api/schema/generated/resources.ts'
import type { Validation } from '../../../api/schema/generated/types/admissionregistration-v1.ts'
import { SimulatedCluster } from '../test/cluster.ts'

let cluster: SimulatedCluster
afterEach(() => cluster.stop())

test('a policy says which expressions do not fit the kinds that it is for, once for each generation', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const properties = { spec: { type: 'object', properties: { size: { type: 'integer' } } } }
  await cluster.client.resource(customresourcedefinitions).create({
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object', properties } } },
      ],
    },
  })
  const policies = cluster.client.resource(validatingadmissionpolicies)
  const rule = (group: string, ...resources: string[]) => ({
    apiGroups: [group],
    apiVersions: ['v1'],
    operations: ['*'],
    resources,
  })
  const judged = async (name: string, rules: object[], validations: Validation[], variables: object[] = []) => {
    const matchConstraints = { resourceRules: rules as never }
    const spec = { matchConstraints, validations, variables: variables as never }
    await policies.create({ metadata: { name }, spec })
    await cluster.until('it is judged', async () => (await policies.get(name)).status?.observedGeneration === 1)
    return (await policies.get(name)).status?.typeChecking
  }
  const deployments = rule('apps', 'deployments', 'deployments/status')
  const fits = [
    { expression: "object.spec.replicas > 1 && object.metadata.labels['a'] == 'b'" },
    { expression: 'variables.first.image.startsWith("x") && object.spec.strategy.rollingUpdate.maxSurge == "1"' },
  ]
  const first = { name: 'first', expression: 'object.spec.template.spec.containers[0]' }
  expect(await judged('good', [deployments], fits, [first])).toEqual({})
  const wrong = [
    { expression: 'object.spec.replicas > "1"' },
    { expression: 'true', messageExpression: 'string(object.sepc.replicas)' },
    { expression: 'object.spec.size == 1' },
  ]
  const { expressionWarnings = [] } = (await judged('bad', [deployments, rule('example.com', 'widgets')], wrong)) ?? {}
  expect(expressionWarnings.map(({ fieldRef }) => fieldRef)).toEqual([
    'spec.validations[0].expression',
    'spec.validations[1].messageExpression',
    'spec.validations[2].expression',
  ])
  const [mismatch, misspelt, other] = expressionWarnings.map(({ warning }) => warning)
  expect(mismatch).toStartWith("apps/v1, Kind=Deployment: ERROR: <input>:1:22: found no matching overload for '_>_'")
  expect(mismatch).toContain("example.com/v1, Kind=Widget: ERROR: <input>:1:12: undefined field 'replicas'")
  expect(misspelt).toStartWith("apps/v1, Kind=Deployment: ERROR: <input>:1:14: undefined field 'sepc'")
  expect(other).toStartWith("apps/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'size'")
  expect(other).not.toContain('Widget')
  expect(await judged('everywhere', [rule('*', '*')], wrong.slice(1))).toEqual({})
})

import { afterAll, beforeAll, expect, test } from 'bun:test'
import { type Control, startControl } from '../../agent/control/control.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { startTestServer, type TestServer } from './test-server.ts'

let t: TestServer
let control: Control

beforeAll(async () => {
  t = await startTestServer()
  const client = t.api.client('system:control')
  control = startControl({ client, term: 1, clock: systemClock, log: silentLogger, clusterCaPem: 'PEM' })
  await control.ready()
})
afterAll(async () => {
  await control.stop()
  await t.stop()
})

const spec = { type: 'object', properties: { size: { type: 'integer', description: 'How large it is' } } }
const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'gadgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'gadgets', singular: 'gadget', kind: 'Gadget', shortNames: ['gd'] },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
      },
    ],
  },
}

async function apply(object: object): Promise<string> {
  const { code, stdout, stderr } = await t.kubectlWith({ input: JSON.stringify(object) }, 'apply', '-f', '-')
  if (code !== 0) throw new Error(stderr)
  return stdout
}

test('an object of a custom kind is applied, changed by applying it again, explained and shown', async () => {
  await apply(definition)
  await t.kubectl('wait', '--for=condition=Established', 'crd/gadgets.example.com')
  const gadget = (size: number) => ({
    apiVersion: 'example.com/v1',
    kind: 'Gadget',
    metadata: { name: 'a', namespace: 'default' },
    spec: { size },
  })
  expect(await apply(gadget(1))).toBe('gadget.example.com/a created\n')
  expect(await apply(gadget(2))).toBe('gadget.example.com/a configured\n')
  expect(await apply(gadget(2))).toBe('gadget.example.com/a unchanged\n')
  expect((await t.kubectl('get', 'gd', 'a', '-o', 'jsonpath={.spec.size}')).stdout).toBe('2')
  expect((await t.kubectl('explain', 'gadget.spec.size')).stdout).toContain('How large it is')
}, 60_000)

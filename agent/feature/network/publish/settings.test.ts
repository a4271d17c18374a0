import { expect, test } from 'bun:test'
import { collectState } from '../../../framework/state/declaration.ts'
import { state } from './settings.ts'

test('the check of a very long list of nodes looks up only its beginning', async () => {
  const names = Array.from({ length: 30_000 }, (_, index) => `n${index}`)
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', annotations: { 'skein.local/publish-nodes': names.join() } },
  }
  const asked: string[] = []
  const findings = await collectState(state()).checks[0]!.inspect(service, (_, name) => {
    asked.push(name)
    return name !== 'n1'
  })
  expect(findings).toMatchObject([{ message: expect.stringContaining('there is no node "n1"') }])
  expect(asked.length).toBeLessThanOrEqual(1000)
})

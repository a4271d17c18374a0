import { expect, test } from 'bun:test'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startLocalApi } from '../../../../api/local/local-api.ts'
import { createObject } from '../../../../api/resource/write/write.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { forwardedWriteGuard } from './forwarded-writes.ts'
import { usersOfNode } from './test/users-of-node.ts'

test.each([
  ['revokedName', 'alice', 401],
  ['revoked', 'id-of-alice', 401],
  ['revokedName', 'bob', 201],
] as const)('a write that is overtaken by the mark %s of %s gets %d', async (kind, subject, code) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'skein-users-'))
  const store = new MemoryStore({ clock })
  const { registry, stop } = await startLocalApi({ store, clock, log, peer: 's1' })
  const { ledger, revocations } = await usersOfNode(store, directory.path)
  registry.admission.add(forwardedWriteGuard(store, revocations, () => false))
  const marks = [ledger.mark(kind, subject, true)]
  registry.admission.add({ name: 'Line', validate: () => ledger.commit(marks) })
  const user = { name: 'alice', groups: [], credential: { name: 'alice', id: 'id-of-alice' } }
  const target = { definition: registry.definitionOf(namespaces), namespace: '', context: { user, warn() {} } }
  const object = () => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
  const outcome = await createObject(registry, target, object).then(
    () => 201,
    (error) => error.code,
  )
  expect(outcome).toBe(code)
  await ledger.stop()
  await stop()
})

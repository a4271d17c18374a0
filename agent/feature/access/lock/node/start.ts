import { realpathSync } from 'node:fs'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { lockRemovalWarningsCall } from '../../../../cluster/rpc.ts'
import { AdminRefusal, handle } from '../../../../framework/admin-rpc.ts'
import type { Started } from '../../../../framework/feature.ts'
import { gauge } from '../../../../framework/metrics.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { unlockersOf } from '../shared/summary.ts'
import { hasHeader } from '../state/header.ts'
import { readOutcome } from '../state/outcome.ts'
import {
  addMethodsCall,
  enableLockCall,
  type LockStatus,
  lockStatusCall,
  removeMethodCall,
  rotateLockCall,
  testLockCall,
} from '../state/rpc.ts'
import { dataNotEncrypted, encryptionFailed, unlockMethodFails, unlockOnlyByTpm } from '../state/warnings.ts'
import { Departures } from './departures.ts'
import { startHolder } from './holder.ts'
import type { LockContext, Needs } from './needs.ts'
import type { Owner } from './owner.ts'
import { watchRecoveryKey } from './recovery-key.ts'

export async function start(needs: Needs): Promise<Started> {
  const { mesh, siteClient } = needs
  const root = realpathSync(needs.directory.root)
  const members = needs.cluster.membership
  const departures = new Departures((key) => members.node(key) !== undefined, mesh.links.self, systemClock)
  const context: LockContext = { ...needs, root, members, departures, log: needs.log.child('lock') }
  const load = async () => new (await import('./owner.ts')).Owner(context).start()
  let owner = hasHeader(root) ? await load() : undefined
  let failure = readOutcome(root, 'failure')
  const holder = await startHolder(context)
  const unwatch = watchRecoveryKey(context, () => owner?.lock?.recoveryKeyChanged())
  const requests = new Semaphore(1)
  const act = (action: (owner: Owner) => Promise<void>): Promise<LockStatus> =>
    requests.run(async () => {
      try {
        owner ??= await load()
        await action(owner)
        failure = readOutcome(root, 'failure')
        return owner.status
      } catch (error) {
        throw new AdminRefusal((error as Error).message)
      }
    })
  return {
    admin: [
      ...holder.admin,
      handle(enableLockCall, ({ recoveryKey, wipes, ...choice }) =>
        act((own) => own.enable(choice, recoveryKey, wipes)),
      ),
      handle(rotateLockCall, ({ recoveryKey, wipes }) => act((own) => own.rotate(recoveryKey, wipes))),
      handle(lockStatusCall, () => {
        const lock: LockStatus = owner?.status ?? { state: 'unencrypted', unlockers: [] }
        return { lock, failure, remnants: readOutcome(root, 'remnants') }
      }),
      handle(addMethodsCall, (choice) => act((own) => own.add(choice))),
      handle(removeMethodCall, ({ method }) => act((own) => own.remove(method))),
      handle(testLockCall, () => act((own) => own.required().test())),
      handle(lockRemovalWarningsCall, async ({ name }) => {
        const { items } = await siteClient('system:skein:lock').resource(nodes).list({ resourceVersion: '0' })
        return items.flatMap(({ metadata }) => {
          const unlockers = unlockersOf(metadata?.annotations) ?? []
          if (unlockers.length === 0 || unlockers.some(({ source }) => source !== name)) return []
          return `only ${name} unlocks the disk of ${metadata!.name}: run skein lock add there before its next boot`
        })
      }),
    ],
    status() {
      const lock = owner?.status
      return lock?.state === 'unencrypted' ? {} : { lock }
    },
    warnings: () => [
      ...holder.warnings(),
      ...(failure ? [encryptionFailed(failure)] : []),
      ...(owner ? warningsOf(owner.status) : []),
    ],
    metrics: () => [
      ...holder.metrics(),
      gauge('skein_lock_encrypted', 'Whether the data directory of this node is encrypted.', owner?.lock ? 1 : 0),
      gauge(
        'skein_lock_working_unlockers',
        'Nodes, TPMs and key files that passed their last trial unlock of this node.',
        owner?.lock?.unlockers.filter(({ problem }) => !problem).length ?? 0,
      ),
    ],
    async stop() {
      unwatch()
      owner?.stop()
      await holder.stop()
    },
  }
}

export function warningsOf({ unlockers, unencrypted = [] }: LockStatus): Warning[] {
  const failing = [...Map.groupBy(unlockers, ({ method }) => method)].filter(([, all]) =>
    all.every(({ problem }) => problem),
  )
  const hasOnlyTpm = unlockers.length > 0 && unlockers.every(({ method }) => method === 'tpm')
  return [
    ...(hasOnlyTpm ? [unlockOnlyByTpm()] : []),
    ...failing.map(([method, [first]]) => unlockMethodFails(method, first!.problem!)),
    ...unencrypted.map(({ path, reason }) => dataNotEncrypted(path, reason)),
  ]
}

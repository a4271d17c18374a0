import { expect, test } from 'bun:test'
import { messageOf } from '../../test/lab/failure.ts'
import { silentLogger } from '../logger/logger.ts'
import { knownFeatureLevel, UpgradeNeeded } from './codec/feature-level.ts'
import { Delivery } from './delivery.ts'
import type { Operations } from './operations/operations.ts'

test("a peer's state is requested again after a failure, but not if it needs a newer release", async () => {
  const failures = [new Error('no peer is connected'), new UpgradeNeeded('the snapshot', knownFeatureLevel + 1)]
  const unused = () => Promise.reject(new Error('not used in this test'))
  const delivery = new Delivery({
    operations: { length: 0, isWhole: true, isWritable: true, pages: () => [] } as unknown as Operations,
    logger: silentLogger,
    leader: () => null,
    openReplication: unused,
    state: { applied: unused, required: unused, wanted: unused, adopt: () => Promise.reject(failures.shift()) },
    assertOpen() {
      if (failures.length === 0) throw new Error('the state was requested again')
    },
    fed() {},
    failed() {},
  })
  await delivery.subscribe(0, unused)
  expect(await messageOf(delivery.install(5))).toContain('upgrade this node')
})

import { expect, test } from 'bun:test'
import { timestamp } from '../../../../../../api/object/time.ts'
import { cronjobs, jobs, pods } from '../../../../../../api/schema/generated/resources.ts'
import { inFakeTime } from '../../../../../../mesh/branch/test/fake-time.ts'
import { ToySite } from '../../../../../../mesh/site-log/test/toy-site.ts'
import type { RecordChange } from '../../../../../framework/state/site-logs.ts'
import { ToyShop } from './toy-shop.ts'

const days = Number(process.env.DAYS ?? 30)

test(
  `a cut of ${days} days with a tick each minute leaves a small log and a short merge`,
  () =>
    inFakeTime(1, async () => {
      const site = new ToySite(1)
      await site.found()
      const { log, disk } = site.nodes[0]!
      const shop = new ToyShop({}, 1, 3000)
      const [a, b] = shop.nodes
      const commits: (readonly RecordChange[])[] = []
      shop.committed = (changes) => void commits.push(changes)
      shop.settle()
      a.follow()
      b.follow(a.store)
      let maxFileBytes = 0
      for (let minute = 0; minute < days * 1440; minute++) {
        shop.nowMs += 60_000
        shop.settle()
        for (const changes of commits.splice(0))
          await log!.commit(
            changes.map((change) => ({ ...change, version: log!.records.get(change.key)?.version ?? 0 })),
          )
        maxFileBytes = Math.max(
          maxFileBytes,
          disk.files.values().reduce((sum, { length }) => sum + length, 0),
        )
      }
      expect(shop.runs.size).toBe(days * 1440)
      expect(maxFileBytes).toBeLessThan(5_000_000)
      // The history of three Jobs, and the StatefulSet's pod.
      expect([a.store.all(jobs).length, a.store.all(pods).length, a.containers.size + b.containers.size]).toEqual([
        3, 4, 4,
      ])

      let steps = 0
      shop.note = () => void steps++
      for (const node of shop.nodes) node.follow(node.main)
      shop.settle()
      console.log({ maxFileBytes, steps })
      // A step has at most one round trip to main, so these take under 30 s on a line with 1 s of latency.
      expect(steps).toBeLessThan(30)
      expect(shop.runs.size).toBe(days * 1440)
      expect(shop.main.all(jobs)).toHaveLength(3)
      expect(shop.main.all(cronjobs)[0]!.status!.lastScheduleTime).toBe(timestamp(shop.nowMs))
    }),
  1_200_000,
)

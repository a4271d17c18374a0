import { expect, test } from 'bun:test'
import { inFakeTime } from './fake-time.ts'
import { until } from './sleep.ts'
import { type ToyNode, ToySite } from './toy-site.ts'

type Script = (site: ToySite, a: ToyNode, b: ToyNode, c: ToyNode) => Promise<void>

/** A test of three toy nodes that start on main. All times in it are simulated. */
export function scene(name: string, script: Script, overrides?: Parameters<ToyNode['start']>[0]): void {
  test(name, () =>
    inFakeTime(1, async () => {
      const site = new ToySite(3)
      for (const node of site.nodes) await node.start(overrides)
      await script(site, ...(site.nodes as [ToyNode, ToyNode, ToyNode]))
      expect(site.violations).toEqual([])
    }),
  )
}

/** Waits until exactly these nodes share an opening. */
export function united(nodes: ToyNode[], limitMs?: number): Promise<void> {
  const isIn = ({ opening }: ToyNode) =>
    opening?.signal.aborted === false && opening.primary === nodes[0]!.key && opening.members.length === nodes.length
  return until('one opening', () => nodes.every(isIn), limitMs)
}

export function cut(site: ToySite): Promise<void> {
  site.setLine(false)
  return united(site.nodes.filter(({ branch }) => branch))
}

export function reconnect(site: ToySite, limitMs?: number): Promise<void> {
  site.setLine(true)
  return until('on main', () => site.nodes.every(({ branch }) => !branch || branch.status.phase === 'main'), limitMs)
}

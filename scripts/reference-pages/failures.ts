import type { Result } from '../../agent/feature/sites/autonomy/test/chain/scene.ts'
import type { Situation } from '../../agent/feature/sites/autonomy/test/chain/scenes/situation.ts'
import { situations } from '../../agent/feature/sites/autonomy/test/chain/scenes/situations.ts'
import { table } from './markdown.ts'

const meanings: Record<Result, string> = {
  continues: 'Writes are not interrupted.',
  pauses: 'Writes stop, and resume automatically on the same server. Nothing is lost.',
  moves: 'The pod restarts on the standby after a handover. Nothing is lost.',
  'fails over': 'The pod restarts on the standby. No acknowledged write is lost.',
  waits: 'The application is down until the failure is repaired or you intervene. A repair loses nothing.',
  'two writers': '**Both servers accept writes.** The application later continues with the data of only one.',
}

/** A protected volume is a mirror, so the simulator's results for a copy are left out. */
function rowsOf({ situation, result, remark = '' }: Situation): string[][] {
  const mirrored = typeof result === 'string' ? result : result.mirrored
  return mirrored ? [[situation, mirrored, remark]] : []
}

export const failuresPage = (): string[] => [
  '# Failures of a protected application',
  'This table shows what happens to a [protected](../tasks/protect.md) database with default settings. The **primary** is the server that runs it, and the **standby** has its mirror. The **third vote** decides between two servers; by default it comes from the rest of the cluster. The **guard** is the process that [freezes an isolated pod](failover.md#fencing).',
  table(['Situation', 'Result', 'Remarks'], Object.values<Situation>(situations).flatMap(rowsOf)),
  table(['Result', 'Meaning'], Object.entries(meanings)),
  "Each row is a test of the [failover simulator](../internals/failover.md#the-simulator), which runs Skein's code on models of disks, networks and the mirror process. A [long test](../internals/failover.md#tests-on-real-agents) expects the same results from real agents.",
]

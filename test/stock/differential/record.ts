/**
 * `bun test/stock/differential/record.ts [PATTERN]`, as root, plays the matching scenes on the kubelet and updates
 * kubelet.json. Use a quiet machine and review the changes: under load, the kubelet writes stale statuses.
 */
import { optimisedProgram } from '../../conformance/programs.ts'
import { makeImages } from '../../fixtures/images/make.ts'
import { kubeletResults } from './differences.ts'
import { play } from './play.ts'
import { allScenes } from './scenes/all.ts'

const [pattern = '', place] = process.argv.slice(2)
const kubelet = await optimisedProgram('kubelet')
if (place !== 'inside') {
  makeImages(['busybox'])
  const command = ['unshare', '--net', '--mount', process.execPath, import.meta.path, pattern, 'inside']
  process.exit(await Bun.spawn(command, { stdout: 'inherit', stderr: 'inherit' }).exited)
}
const groups = allScenes.map((scenes) =>
  Object.fromEntries(Object.entries(scenes).filter(([title]) => title.match(pattern))),
)
// The kubelet writes its events one at a time, so they can be late.
const results = { ...kubeletResults, ...(await play(groups, { kubelet, quietMs: 20_000 })) }
const sorted = Object.fromEntries(allScenes.flatMap(Object.keys).map((title) => [title, results[title]]))
await Bun.write(`${import.meta.dir}/kubelet.json`, `${JSON.stringify(sorted, undefined, 2)}\n`)
process.exit(0)

/**
 * One whole node beside kube-apiserver with etcd, in one run and taking turns; the last line has Skein's ratios.
 *
 *     scripts/bench api [--runs 5] [--before EXECUTABLE] [--upstream DIRECTORY-WITH-KUBE-APISERVER-AND-ETCD]
 */
import { parseArgs } from 'node:util'
import { compare } from './comparison/comparison.ts'
import { creates, fanOut, getsByHttp1, getsByHttp2, listOfAll, statusPatches, updates } from './comparison/loads.ts'

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '5' }, before: { type: 'string' }, upstream: { type: 'string' } },
})
const runs = Number(values.runs)
/** Both kinds of creates together make the 90 MB that are listed. */
const createsOfRun = Math.round(13_500 / runs)

const loads = {
  'GET by HTTP/1.1': getsByHttp1,
  'GET by HTTP/2': getsByHttp2,
  'event to 1000 watches': fanOut,
  update: updates,
  'status patch': statusPatches,
  'create by 32': creates(32, createsOfRun),
  'create by 256': creates(256, createsOfRun),
  'LIST of 90 MB': listOfAll,
}
console.log(`api: ${await compare({ servers: 1, runs, loads, before: values.before, upstream: values.upstream })}`)
process.exit(0)

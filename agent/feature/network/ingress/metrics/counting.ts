/** The configuration with which HAProxy counts each object's requests in a stick table. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { digestOf, maxCounters } from '../model/model.ts'

/** The key of the requests that match no route. */
export const unroutedKey = 'none'

/** An object's key in the table. It is a digest, so no user's text reaches the configuration. */
export const countKey = ({ kind, metadata }: KubernetesObject): string =>
  digestOf(`${kind} ${metadata?.namespace} ${metadata?.name}`).slice(0, 16)

/** The only 1xx status that ends a request is the switch to another protocol, such as WebSocket. */
export const statusClasses = { '1xx': '101', '2xx': '200:299', '3xx': '300:399', '4xx': '400:499', '5xx': '500:' }
export const boundsMs = [5, 25, 100, 250, 500, 1000, 2500, 10_000, Number.POSITIVE_INFINITY]

/** An entry has a counter for each status class, then one for each bucket, and last the sum of milliseconds. */
export const firstBucketIndex = Object.keys(statusClasses).length
export const sumIndex = firstBucketIndex + boundsMs.length

/** HAProxy 3.0 accepts `sc-add-gpc` only for the first three trackers. Rate limits use the trackers after this one. */
const tracker = 0
export const firstLimitTracker = tracker + 1
export const trackerCount = firstLimitTracker + maxCounters

/** A retired process empties the tables of its backends, but keeps those of the section `peers counts` (HAProxy 3.0). */
export const countTable = [
  'disabled',
  `table routes type string len 16 size 128k nopurge store conn_cur,gpc(${sumIndex + 1})`,
]

/** Counts a request or connection under the key that the expression gives, and as open until it ends. */
export const trackRule = (when: 'http-request' | 'tcp-request content', key: string): string =>
  `${when} track-sc${tracker} ${key} table counts/routes`

/** Objects share backends, so the key comes with the route. Mirrored requests and subrequests have none. */
export const trackRoute = trackRule('http-request', 'var(txn.to),field(3,:)')

const count = (index: number, test: string) => `http-after-response sc-inc-gpc(${index},${tracker}) if { ${test} }`

/** For a frontend, before its other rules. They also see the responses that HAProxy produces itself. */
export const countingRules: string[] = [
  'http-request set-var(txn.began) date(0,ms)',
  'http-after-response allow if { status 100 102:199 }',
  'http-after-response set-var(txn.ms) date(0,ms),sub(txn.began)',
  ...Object.values(statusClasses).map((range, index) => count(index, `status ${range}`)),
  `http-after-response sc-add-gpc(${sumIndex},${tracker}) var(txn.ms) if { var(txn.ms) -m int gt 0 }`,
  ...boundsMs.flatMap((boundMs, index) => {
    const test = `var(txn.ms) -m ${Number.isFinite(boundMs) ? `int le ${boundMs}` : 'found'}`
    return [count(firstBucketIndex + index, test), `http-after-response allow if { ${test} }`]
  }),
]

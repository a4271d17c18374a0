/**
 * The proxy with 1,000 routes: how soon changes are in force, what they cost open connections, and what it passes beside the
 * same HAProxy with a configuration written by hand. Needs root and wrk.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { availableParallelism, loadavg } from 'node:os'
import { join } from 'node:path'
import { ingresses } from '../../../../../api/schema/generated/resources.ts'
import { until } from '../../../../../test/lab/until.ts'
import type { Namespace } from '../../../../network/test/namespace.ts'
import { processesOf } from '../../../../payload/processes.ts'
import { unpackProxy } from '../../../../payload/proxy-program.ts'
import { programDirectory } from '../haproxy/paths.ts'
import { ingressOf, nodeAddress, otherAddress, ProxyLab } from './proxy-lab.ts'

if (Bun.which('wrk') === null) throw new Error('this benchmark needs wrk: apt-get install wrk')

const lab = new ProxyLab()
const children: Bun.Subprocess[] = []
const routes = Array.from({ length: 1000 }, (_, index) => `route-${index}`)
const origin = `${otherAddress}:8000`
const median = (values: number[]) => values.toSorted((one, other) => one - other)[values.length >> 1]!
const spread = (values: number[], digits = 0) =>
  `${median(values).toFixed(digits)} (${Math.min(...values).toFixed(digits)} to ${Math.max(...values).toFixed(digits)})`
const own = () => lab.client.resource(ingresses, 'default')

async function byHand(name: string, where: Namespace, threads: number, sections: string): Promise<void> {
  const file = join(lab.directory, `${name}.cfg`)
  await Bun.write(
    file,
    `global\nnbthread ${threads}\nmaxconn 4000\ndefaults\nmode http\ntimeout connect 5s\ntimeout client 1m\ntimeout server 1m\n${sections}\n`,
  )
  const command = await unpackProxy(lab.options.payload!, join(lab.directory, name))
  // In a session of its own, as the proxy is: the kernel shares processors out by sessions.
  children.push(Bun.spawn(['setsid', 'nsenter', `--net=/run/netns/${where.name}`, ...command, '-f', file]))
}

/** Until a new connection gets this status. */
async function msUntil(status: number, host: string, path = '/'): Promise<number> {
  for (const beganMs = performance.now(); performance.now() - beganMs < 60_000; await Bun.sleep(2)) {
    const socket = connect(80, '127.0.0.1')
    socket.write(`GET ${path} HTTP/1.0\r\nhost: ${host}\r\n\r\n`)
    if ((await socket.toArray().catch(() => [])).join('').includes(` ${status} `)) return performance.now() - beganMs
  }
  throw new Error(`${host}${path} never answers ${status}`)
}

async function load(url: string, seconds: number) {
  const { output } = await lab.other.run(`wrk -t1 -c32 -d${seconds}s --timeout 10s -H 'Host: route-500.test' ${url}`)
  const failures = output.split('\n').filter((line) => /Socket errors|Non-2xx/.test(line))
  return {
    requests: Number(/(\d+) requests in/.exec(output)![1]),
    perSecond: Number(/Requests\/sec:\s+(\S+)/.exec(output)![1]),
    failures: failures.join().trim(),
  }
}

function processorSeconds(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`)
  return threads.reduce(
    (sum, id) => sum + Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'), 10) / 1e9,
    0,
  )
}

async function throughput(): Promise<void> {
  const pem = join(lab.directory, 'by-hand.pem')
  await Bun.write(pem, Object.values(await lab.certificate('by-hand')).join(''))
  const headers = ['for %[src]', 'host %[req.fhdr(host)]', 'proto http', 'port 80'].map(
    (rest) => `http-request set-header x-forwarded-${rest}`,
  )
  const same = [
    ...headers,
    'http-request set-header x-real-ip %[src]',
    'http-request del-header forwarded',
    'use_backend pods if { hdr(host) -i route-500.test } { path_beg / }',
  ]
  const frontend = (port: number, lines: string[]) => [
    `frontend f${port}`,
    `bind :${port + 80}`,
    `bind :${port + 443} ssl crt ${pem}`,
    ...lines,
  ]
  await byHand(
    'outside',
    lab.node,
    Math.min(8, availableParallelism()),
    [...frontend(1000, same), ...frontend(2000, ['default_backend pods']), 'backend pods', `server pod ${origin}`].join(
      '\n',
    ),
  )
  const [ours] = await processesOf(programDirectory(lab.options.directory.network))
  await lab.answers(200, 'http://route-500.test:2080/')
  for (const [scheme, port] of [
    ['http', 80],
    ['https', 443],
  ] as const) {
    const runs: { perSecond: number; perProcessorSecond: number }[][] = [[], [], []]
    for (let round = 0; round < 5; round++) {
      for (const which of round % 2 ? [2, 1, 0] : [0, 1, 2]) {
        const pid = which === 0 ? ours! : children.at(-1)!.pid
        const before = processorSeconds(pid)
        const { requests, perSecond, failures } = await load(`${scheme}://${nodeAddress}:${port + which * 1000}/`, 3)
        if (failures || requests === 0) throw new Error(failures || 'no request was answered: is the machine busy?')
        runs[which]!.push({ perSecond, perProcessorSecond: requests / (processorSeconds(pid) - before) })
      }
    }
    for (const figure of ['perSecond', 'perProcessorSecond'] as const) {
      const rates = runs[0]!.map((run) => run[figure])
      const share = (which: number) =>
        spread(
          rates.map((rate, round) => rate / runs[which]![round]![figure]),
          2,
        )
      console.log(
        `${scheme}, requests ${figure}: ${spread(rates)}; ${share(1)} of one route with the same headers, ${share(2)} of no rule at all`,
      )
    }
  }
}

async function changes(): Promise<void> {
  const took = {
    'one more route': [] as number[],
    'a pod': [] as number[],
    '1,000 routes of one more Ingress': [] as number[],
  }
  for (let round = 0; round < 5; round++) {
    await Bun.sleep(600)
    await own().create(ingressOf(`new-${round}`))
    took['one more route'].push(await msUntil(200, `new-${round}.test`))
    await Bun.sleep(600)
    lab.setEndpoints(`default/route-${round}`, [])
    took['a pod'].push(await msUntil(503, `route-${round}.test`))
  }
  await own().create(ingressOf('large'))
  for (let round = 0; round < 5; round++) {
    await Bun.sleep(600)
    const { spec } = ingressOf('large', {
      host: `large-${round}.test`,
      paths: routes.map((name) => [`/${round}/${name}`, 'Prefix', name]),
    })
    await own().patch('large', { spec }, { type: 'merge' })
    took['1,000 routes of one more Ingress'].push(await msUntil(200, `large-${round}.test`, `/${round}/route-999`))
  }
  await own().delete('large')
  for (const [what, ms] of Object.entries(took)) console.log(`${what}: in force ${spread(ms)} ms after the write`)
}

async function survival(): Promise<void> {
  await lab.ingress('chat')
  await lab.ingress('renewed', { secretName: 'renewed' })
  const sockets = []
  for (let count = 0; count < 2000; count++) sockets.push(await lab.webSocket('chat.test'))
  const { reloads } = lab.watch.proxy!
  const loaded = load(`http://${nodeAddress}/`, 10)
  for (let round = 0; round < 10; round++) {
    lab.setEndpoints('default/two', [lab.pod(`pod-${round}`)])
    await lab.ingress(`more-${round}`, { paths: [['/', 'Prefix', 'two']] })
    await lab.secret('renewed', await lab.certificate('renewed.test'))
    await lab.answers('one', 'https://renewed.test/', ...lab.trusting('renewed.test'))
  }
  const alive = (await Promise.all(sockets.map((socket) => socket.echoes()))).filter(Boolean).length
  const { requests, failures } = await loaded
  console.log(
    `${alive} of 2000 WebSockets echo after ${lab.watch.proxy!.reloads - reloads} reloads; of ${requests} requests meanwhile failed: ${failures || 'none'}`,
  )
  await Bun.sleep(2000)
  const pids = await processesOf(programDirectory(lab.options.directory.network))
  console.log(
    `HAProxy's processes: ${pids.map((pid) => /VmRSS:\s+(.*)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]).join(', ')}`,
  )
  for (const socket of sockets) socket.close()
}

try {
  await lab.open()
  await byHand(
    'origin',
    lab.other,
    1,
    `frontend pod\nbind ${origin}\nhttp-request return status 200 content-type text/plain string ${'x'.repeat(1024)}`,
  )
  await lab.watch.stop()
  for (const name of routes) await lab.service(name, [origin])
  for (const name of routes) await own().create(ingressOf(name, { paths: [['/', 'Prefix', name]] }))
  lab.startAgent()
  await until('all have a status', async () =>
    (await own().list()).items.every(({ status }) => status?.loadBalancer?.ingress),
  )
  console.log(`${routes.length} Ingresses, each with a Service; load ${loadavg()[0]}`)
  const asked = process.argv.slice(2)
  for (const part of [throughput, changes, survival]) if (asked.length === 0 || asked.includes(part.name)) await part()
} finally {
  for (const child of children) child.kill()
  await lab.close()
}

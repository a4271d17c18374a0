import { chownSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Step, skipped } from '../contracts.ts'
import { begin } from '../repair/tasks.ts'
import { image } from '../world/services.ts'

const nobody = 65534

/** `reader` is healthy only if it shares the network of `web`, which runs as the named user and has its data. */
const services = {
  web: {
    image,
    restart: 'always',
    init: true,
    user: 'nobody',
    command: ['sh', '-c', `test $$(id -u) = ${nobody} && exec httpd -f -p 127.0.0.1:8080 -h /data`],
    volumes: ['./data:/data'],
  },
  reader: {
    image,
    restart: 'always',
    init: true,
    network_mode: 'service:web',
    command: 'sleep 1000000',
    healthcheck: { test: 'wget -qO- http://127.0.0.1:8080/page | grep kept', interval: '2s', retries: 30 },
  },
}

/** A second Compose project starts, and returns from the backup of its bind mount. It is then removed. */
export const step: Step = {
  needs: 'namespace-hosts',
  isDestructive: true,
  async run(world, { random, command }) {
    const machine = random.pick(world.peers)
    if (!machine) return skipped
    const { admin, outside, tasks } = world
    const name = `site-${random.below(1_000_000)}`
    const data = outside.path(`${name}/data`)
    mkdirSync(data, { recursive: true, mode: 0o700 })
    chownSync(data, nobody, nobody)
    writeFileSync(join(data, 'page'), 'kept')
    const file = outside.write(`${name}/compose.yaml`, JSON.stringify({ services }))
    const up = `skein up ${file} --wait --timeout 1m`
    const lines = [
      up,
      `skein volumes backup ${name}/bind..data`,
      `skein down ${file}`,
      `skein volumes restore ${name}/bind..data --replace`,
      up,
      `skein down ${file} --volumes`,
    ]
    tasks.set(`restore the bind mount of ${name}`, [
      ...lines.map((line) => async () => (await command(line, machine)).ok || admin.succeeds(line, machine)),
      // A later restore of the cluster must not bring the project back.
      () => admin.succeeds('skein backup take'),
    ])
    await begin(world)
  },
}

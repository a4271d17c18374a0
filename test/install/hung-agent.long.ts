/** systemd's watchdog, on a real host without a protected namespace. */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import type { RealServer } from '../lab/real-server.ts'

setDefaultTimeout(900_000)

let lab: Lab
let server: RealServer
const sh = (script: string): Promise<string> => server.machine.output(script)
const show = (property: string): string => `systemctl show --value --property=${property} skein`
const untilShown = (property: string, value: RegExp) => server.machine.until(show(property), value, 300_000)

/** Stops the agent with a signal, and returns how systemd says that it ended. */
async function hang(): Promise<string> {
  await untilShown('WatchdogUSec', /^(40s|2min)/)
  const restarts = Number(await sh(show('NRestarts')))
  await sh('systemctl kill --kill-whom=main --signal=STOP skein')
  await untilShown('NRestarts', new RegExp(`^${restarts + 1}`))
  await server.ready(600_000)
  return sh("journalctl --unit=skein --output=cat | grep 'Main process exited' | tail -1")
}

beforeAll(async () => {
  lab = await Lab.forTest('hung-agent')
  const { router } = await (await lab.segment()).network('lan', 1, 'plain')
  server = await lab.realServer('s1', router, 1, 2, { flags: ['--dht', 'none'] })
  await server.start()
})
afterAll(() => lab?.close())

test('a hung agent is killed and restarted, and its container runtime keeps running', async () => {
  const runtime = await sh('pgrep -o containerd')
  expect(await hang()).toContain('code=killed, status=9/KILL')
  expect(await sh('pgrep -o containerd')).toBe(runtime)
})

test('the unit of an earlier release works too, and causes no core dump', async () => {
  await sh(
    'sed -i /WatchdogSignal/d /etc/systemd/system/skein.service; systemctl daemon-reload; systemctl restart skein',
  )
  expect(await hang()).toContain('code=killed, status=6/ABRT')
})

test('a program that replaces the agent, as in a rollback, need not send keep-alives', async () => {
  await untilShown('WatchdogUSec', /^(40s|2min)/)
  const pid = await sh(show('MainPID'))
  await sh(`mv /usr/local/bin/skein /root/skein; printf '#!/bin/sh\\nexec sleep 600' >/usr/local/bin/skein
chmod +x /usr/local/bin/skein; /root/skein node restart s1 >/dev/null 2>&1 &`)
  await server.machine.until(`cat /proc/${pid}/comm`, /^sleep/, 300_000)
  await Bun.sleep(45_000)
  expect([await sh(show('WatchdogUSec')), await sh(show('MainPID'))]).toEqual(['0', pid])
})

import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

test("a local time follows the machine's tzdata, and not the rules inside Bun", async () => {
  using cleanup = new DisposableStack()
  const directory = cleanup.adopt(mkdtempSync(join(tmpdir(), 'skein-zones-')), (path) =>
    rmSync(path, { recursive: true }),
  )
  const env = { PATH: `${process.env.PATH}:/usr/sbin`, TZ: 'Europe/Berlin', TZDIR: directory }
  await Bun.$`echo 'Zone Europe/Berlin 5:00 - X05' | zic -d ${directory} -`.env(env)
  const script = `const { parseTime } = await import(${JSON.stringify(join(import.meta.dir, 'time.ts'))})
    for (const text of ['2030-01-31 08:00', 'Jan 31, 2030, 8:00:00 AM', 'yesterday 8:00', '2030-01-31T03:00Z'])
      console.log(new Date(parseTime(text, new Date('2030-01-31T20:00Z'))).toISOString())`
  const lines = (await Bun.$`${process.execPath} -e ${script}`.env(env).text()).trim().split('\n')
  expect(lines).toEqual(Array(4).fill('2030-01-31T03:00:00.000Z'))
})

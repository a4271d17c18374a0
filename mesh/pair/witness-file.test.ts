import { afterEach, expect, mock, spyOn, test } from 'bun:test'
import * as files from '../identity/private-file.ts'
import { WitnessFile } from './witness-file.ts'

afterEach(() => void mock.restore())

test('a flush covers all earlier grants, also those made during a write, and a changed file is refused', async () => {
  let stored: string | undefined
  spyOn(files, 'readPrivateFile').mockImplementation(async () => stored)
  const write = spyOn(files, 'writePrivateFile').mockImplementation(async (_, text) => {
    await Bun.sleep(1)
    stored = `${text}`
    expect(write.mock.calls.length).toBeLessThan(5)
  })
  const file = await WitnessFile.open('witness.json')
  expect(stored).toContain(file.seed)
  const grant = async (register: string) => {
    file.set(register, { pairing: 7, to: 'a' })
    await file.flush()
    expect(stored).toContain(register)
  }
  await Promise.all(['one', 'two', 'three'].map(grant))
  expect(write.mock.calls.map(([path]) => path)).toEqual(Array(3).fill('witness.json'))
  const again = await WitnessFile.open('witness.json')
  expect([again.seed, again.grants]).toEqual([file.seed, file.grants])
  for (stored of [stored!.replace(':7', ':6'), stored!.replace('"format":1', '"format":2'), ''])
    expect(await WitnessFile.open('witness.json').catch(String)).toContain('is damaged')
})

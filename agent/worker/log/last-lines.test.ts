import { expect, test } from 'bun:test'
import { tmpdir } from 'node:os'
import { lastLogLines } from './termination-message.ts'

test('the last lines of a log are whole, joined and without colours', async () => {
  const file = Bun.file(`${tmpdir()}/skein-last-lines-${process.pid}`)
  expect(lastLogLines(file.name!)).toEqual([])
  await file.write(`T stdout F ${'old '.repeat(9000)}\nT stderr P bad \nT stderr F \x1b[31mrow\nT stdout F   at main\n`)
  const lines = lastLogLines(file.name!)
  await file.delete()
  expect(lines).toEqual(['bad row', '  at main'])
})

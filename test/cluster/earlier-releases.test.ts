import { expect, test } from 'bun:test'
import releases from '../../scripts/releases.json'
import { Recording } from '../fixtures/releases/recording.ts'
import { describeRecording, recordingsOfCi } from './earlier-releases.ts'

test('every release is recorded', () => {
  const names = Recording.all().map(({ name }) => name)
  const missing = releases.map(({ version }) => version).filter((version) => !names.includes(version))
  expect(missing, 'run bun test/fixtures/releases/record.ts').toEqual([])
})

for (const name of recordingsOfCi) describeRecording(new Recording(name))

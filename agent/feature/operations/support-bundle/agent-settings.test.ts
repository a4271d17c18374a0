import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readAgentSettings } from './agent-settings.ts'

test('finds credential files in the same drop-ins that the agent reads', async () => {
  const root = mkdtempSync(join(tmpdir(), 'skein-settings-'))
  try {
    for (const name of ['a.yaml', 'b.yml', '.c.yaml'])
      await Bun.write(join(root, 'config.yaml.d', name), `snapshots-credentials: /${name}`)
    expect(readAgentSettings(join(root, 'config.yaml'), undefined).credentialFiles).toEqual(['/a.yaml', '/b.yml'])
  } finally {
    rmSync(root, { recursive: true })
  }
})

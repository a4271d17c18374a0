/**
 * Emits protobufjs' own reading of the .proto files, for the test that compares our codec with it. Everything but
 * names, numbers and types is left out.
 */
import { readFileSync } from 'node:fs'
import protobuf from 'protobufjs'
import { plainFolders, servedGroupVersions, typeGroupVersions } from './groups.ts'
import type { Sources } from './packages.ts'

export function emitDescriptors(sources: Sources): string {
  const root = new protobuf.Root()
  const folders = [...[...typeGroupVersions, ...servedGroupVersions].map((gv) => gv.folder), ...plainFolders]
  for (const folder of folders) {
    protobuf.parse(readFileSync(sources(`${folder}/generated.proto`), 'utf8'), root, { keepCase: true })
  }
  root.resolveAll()
  return JSON.stringify(root.toJSON({ keepComments: false }))
}

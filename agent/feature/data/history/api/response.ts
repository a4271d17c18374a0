import { writeYaml } from '../../../../../api/codec/yaml/write.ts'
import { badRequest } from '../../../../../api/object/status.ts'
import type { Call } from '../../../../../api/server/request/call.ts'
import { contentTypes } from '../../../../../api/server/request/negotiation.ts'
import { headersFor } from '../../../../../api/server/response/respond.ts'
import type { ObjectDiff } from '../shared/kinds.ts'

const maxAnswerBytes = 32_000_000

/** Collects the diffs. Throws ApiError 400 if they exceed the size of a response. */
export async function gathered(diffs: AsyncIterable<ObjectDiff>): Promise<ObjectDiff[]> {
  const all: ObjectDiff[] = []
  let bytes = 0
  for await (const diff of diffs) {
    bytes += diff.lines.reduce((sum, line) => sum + line.length, diff.name.length)
    if (bytes > maxAnswerBytes)
      throw badRequest(`the diff exceeds ${maxAnswerBytes / 1e6} MB: name a namespace, or objects`)
    all.push(diff)
  }
  return all
}

/**
 * A response that bypasses the audit log. It may contain objects of any kind, even Secrets that the policy excludes.
 */
export function unauditedResponse(call: Call, object: object, status = 200): Response {
  const json = JSON.stringify(object)
  const type = call.format.mediaType === 'yaml' ? 'yaml' : 'json'
  const text = type === 'yaml' ? writeYaml(JSON.parse(json)) : json
  call.responseBytes = text.length
  return new Response(`${text}\n`, { status, headers: headersFor(call, contentTypes[type]) })
}

/** The result of a dry run of a manifest, and a function that applies it. */
import { structuredPatch } from 'diff'
import { isEqualJson } from '../../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import { editable, rebase, yamlText } from '../../model/edit.ts'
import { discover, type Kind, kindNamed, pathOf } from '../cluster/kinds.ts'
import { type RequestOptions, requestApi, withQuery } from '../cluster/request.ts'
import { chosenNamespace, linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'

export interface Proposal {
  /** Empty: nothing would change. */
  diff: string[]
  warnings: string[]
  apply(): Promise<ApiObject>
}

const words = texts.editor

function diffOf(before: ApiObject | undefined, after: ApiObject): string[] {
  const { hunks } = structuredPatch('', '', before ? yamlText(editable(before)) : '', yamlText(editable(after)))
  return hunks.flatMap(({ lines }) => ['@@', ...lines]).slice(1)
}

const write = (path: string, asking: RequestOptions, dryRun?: 'All') =>
  requestApi<ApiObject>(withQuery(path, { dryRun, fieldValidation: 'Strict' }), asking)

/** `base`: the object that the edit began with. What others have changed since is kept. */
export async function proposeEdit(kind: Kind, base: ApiObject, edited: object): Promise<Proposal> {
  const path = pathOf(kind, base.metadata)
  const overlay = (newest: ApiObject) => rebase(editable(base), editable(edited), newest)
  const reviewed = await requestApi<ApiObject>(path)
  const { merged, clashes } = overlay(reviewed)
  const warnings = [...clashes.map(words.clash), ...('status' in edited ? [words.statusIgnored] : [])]
  const result = await write(path, { method: 'PUT', body: merged, warn: (text) => warnings.push(text) }, 'All')
  const apply = async () => {
    // The status may have changed during the review, but the reviewed fields must not have.
    const newest = await requestApi<ApiObject>(path)
    if (!isEqualJson(editable(newest), editable(reviewed))) throw new Error(words.changedMeanwhile)
    return write(path, { method: 'PUT', body: overlay(newest).merged })
  }
  return { diff: diffOf(reviewed, result), warnings, apply }
}

export async function proposeNew(body: Partial<ApiObject>): Promise<Proposal> {
  const kind = kindNamed(await discover(), body)
  const apiVersion = String(body.apiVersion)
  if (!kind || !/^v\w+$/.test(apiVersion.replace(`${kind.group}/`, ''))) throw new Error(words.unknownKind)
  const path = pathOf(
    { ...kind, apiVersion },
    { namespace: body.metadata?.namespace || chosenNamespace.value || 'default' },
  )
  const warnings: string[] = []
  const result = await write(path, { body, warn: (text) => warnings.push(text) }, 'All')
  const apply = async () => {
    const made = await write(path, { body })
    location.hash = linkToObject(kind.id, made.metadata)
    return made
  }
  return { diff: diffOf(undefined, result), warnings, apply }
}

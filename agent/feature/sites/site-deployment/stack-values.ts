/** Checks how a stack uses its values, at admission. */
import { conformValue } from '../../../../api/codec/body.ts'
import type { Finding } from '../../../../api/object/object-check.ts'
import type { SiteValue } from '../../../../api/object/site-kind.ts'
import { messageOf } from '../../../control/controller-runtime/writer.ts'
import { warningAbout } from '../../../framework/settings-checks.ts'
import { siteVariable, type Variables } from './render.ts'
import { resourceOf } from './shared/resource-of.ts'
import type { SiteStack } from './shared/stack.ts'
import { referencePattern, StackRenderer } from './stack-render.ts'
import { error } from './validation.ts'

/** All keys and strings. */
function textsOf(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return typeof value === 'string' ? [value] : []
  return Object.entries(value).flatMap(([key, item]) => [key, ...textsOf(item)])
}

/** For each object of the manifests, why its fields do not have the API's types. */
function typeProblems(renderer: StackRenderer, values?: Variables): (string | undefined)[] {
  const { objects } = JSON.parse(renderer.render('site', values).spec.valuesContent!)
  return (objects as { apiVersion: string; kind: string; metadata: { name: string } }[]).map((object) => {
    const ref = resourceOf(object)
    try {
      if (ref) conformValue(object, ref)
      return undefined
    } catch (thrown) {
      return `${object.kind} ${object.metadata.name}: ${messageOf(thrown)}`
    }
  })
}

const unquoted = (value: SiteValue): SiteValue =>
  typeof value === 'string' && /^(true|false|0|-?[1-9]\d{0,14})$/.test(value) ? JSON.parse(value) : value

/** Only errors that other quotes would correct count. A default may be invalid on purpose, if every site replaces it. */
function quotingErrors(renderer: StackRenderer, values: Variables): Finding[] {
  const problems = typeProblems(renderer)
  if (!problems.some(Boolean)) return []
  const corrections = [
    [unquoted, 'numbers and booleans without quotes'],
    [String, 'text in quotes'],
  ] as const
  return corrections.flatMap(([correct, advice]) => {
    const left = typeProblems(
      renderer,
      Object.fromEntries(Object.entries(values).map(([name, one]) => [name, correct(one)])),
    )
    const corrected = problems.find((problem, index) => problem && !left[index])
    return corrected ? error('spec.manifests', `${corrected}; in spec.values, write ${advice}`) : []
  })
}

/** @param stack has no errors */
export function valueUseFindings(stack: SiteStack): Finding[] {
  const { chart, values = {}, overrides = [] } = stack.spec
  const renderer = new StackRenderer(stack)
  const texts = new Set(textsOf([renderer.values, overrides.map(({ chartValues }) => chartValues)]))
  const references = [...texts].flatMap((text) => [...text.matchAll(referencePattern)])
  const used = new Set(references.flatMap(([, escaped, name]) => (escaped ? [] : name!)))
  const field = chart ? 'spec.chart.values' : 'spec.manifests'
  // A container's own variables and a shell's commands are written in the same way.
  const undeclared = [...used].filter(
    (name) =>
      /^[A-Z][A-Z0-9_]*$/.test(name) && name !== siteVariable && !Object.hasOwn(values, name) && !texts.has(name),
  )
  const findings = undeclared.map((name) =>
    warningAbout(field, `$(${name}) is not in spec.values, so it stays as it is`),
  )
  for (const [name, value] of Object.entries(values)) {
    const all = [value, ...overrides.flatMap((one) => one.values?.[name] ?? [])]
    const rules: [isBroken: unknown, message: string][] = [
      [!used.has(name), `nothing uses it: write $(${name}) in ${field}`],
      [
        chart && texts.has(`$(${name})`) && all.includes('false'),
        'a chart treats the quoted text "false" as true: remove the quotes',
      ],
      [all.some((one) => typeof one !== typeof value), `an override is not a ${typeof value}, as this default is`],
      [
        all.some((one) => typeof one === 'number' && !Number.isInteger(one)),
        'a number loses its trailing zeros: if it is a version, put it in quotes',
      ],
    ]
    findings.push(...rules.flatMap(([isBroken, text]) => (isBroken ? warningAbout(`spec.values.${name}`, text) : [])))
  }
  return [...(chart ? [] : quotingErrors(renderer, values)), ...findings.slice(0, 20)]
}

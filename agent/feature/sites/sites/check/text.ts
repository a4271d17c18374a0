import { statusLines } from '../../../../../api/object/health/server-state.ts'
import { tableText } from '../../../../framework/command/table-text.ts'
import type { Finding, SiteReport, StandbyGap } from './finding.ts'
import { type Prediction, subjectOf, type ThirdVote, worst } from './prediction.ts'

export function reportText(report: SiteReport): string {
  const { site, cut, nodeFailure, nodeFailureDuringCut, predictions, thirdVote, standby } = report
  return [
    `Site ${site}`,
    ...(report.nodes ?? []).flatMap(({ name, status }) => statusLines(`  ${name}`, status)),
    ...costLines(predictions),
    ...(thirdVote ? voteLines(thirdVote) : []),
    ...(standby ? standbyLines(standby, nodeFailure) : []),
    ...section('If it is cut off', cut),
    ...section('If a node dies', nodeFailure),
    ...(nodeFailureDuringCut.length > 0 ? section('If a node dies during a cut', nodeFailureDuringCut) : []),
  ].join('\n')
}

function costLines(predictions: readonly Prediction[]): string[] {
  if (predictions.length === 0) return []
  const rows = [...Map.groupBy(predictions, subjectOf)].map(([subject, own]) => [
    subject,
    ...['cut', 'death', 'death-during-cut'].map((kind) => costText(own.filter(({ failure }) => failure === kind))),
  ])
  const table = tableText(['WORKLOAD', 'CUT OFF', 'A NODE DIES', 'BOTH'], rows.sort())
  return [...table.split('\n').map((line) => `  ${line}`), '']
}

/** The worst case among the nodes that may die. */
function costText(predictions: Prediction[]): string {
  const { outcome, seconds, lossSeconds, node, unaffectedPods } = worst(predictions)
  if (outcome === 'continues' || outcome === 'unknown') return outcome
  const alike = predictions.filter((one) => one.outcome === outcome)
  const part = unaffectedPods > 0 && alike.every((one) => one.unaffectedPods > 0) ? 'partly ' : ''
  if (outcome === 'stops') return `${part}stops${node && alike.length === 1 ? ` if ${node} dies` : ''}`
  const loss = lossSeconds === undefined ? '' : `, loses ${lossSeconds ? `${lossSeconds} s of` : 'no'} data`
  return `${part}down ${seconds} s${loss}`
}

const voteNames: Record<ThirdVote['kind'], string> = {
  'third-server': 'a third server',
  'local-witness': "a witness on the site's network",
  'remote-witness': "a witness that is not known to be on the site's network",
  cluster: "the cluster's voters (default)",
  router: 'the router',
}

function voteLines({ kind, survivesDeathOf, survivesDeathDuringCutOf, allowsTwoWriters }: ThirdVote): string[] {
  const survives = (nodes: string[]): string =>
    nodes.length === 0
      ? 'stops if any server dies'
      : `continues ${nodes.length === 1 ? 'only ' : ''}if ${nodes.join(' or ')} dies`
  return [
    `  Third vote: ${voteNames[kind]}`,
    `    Connected:    ${survives(survivesDeathOf)}`,
    `    Cut off:      ${survives(survivesDeathDuringCutOf)}`,
    `    Two writers:  ${allowsTwoWriters ? 'possible if both servers reach the router but not each other; both versions are kept' : 'never'}`,
  ]
}

function standbyLines(gaps: readonly StandbyGap[], nodeFailure: readonly Finding[]): string[] {
  const ready = nodeFailure.some(({ code }) => code === 'no-mirror') ? 'ready only for a graceful shutdown' : 'ready'
  const lines = gaps.map(({ node, subject, text }) => `    If ${node} stops: ${subject}: ${text}`)
  return [`  Standby: ${gaps.length === 0 ? ready : 'not ready'}`, ...lines]
}

function section(title: string, findings: readonly Finding[]): string[] {
  if (findings.length === 0) return [`  ${title}: no problems`]
  const lines = [...Map.groupBy(findings, ({ remedy }) => remedy)].flatMap(([remedy, group]) => [
    ...group.map(({ severity, subject, text }) => `    ${severity.padEnd(9)}${subject}: ${text}`),
    `${' '.repeat(13)}${remedy}`,
  ])
  return [`  ${title}:`, ...lines]
}

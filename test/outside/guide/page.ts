/** Reads a production guide as a program. The paragraph before each code block says where the block belongs. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export const servers = ['server-1', 'server-2', 'server-3'] as const
export type HostName = (typeof servers)[number] | 'witness'
export type MachineName = HostName | 'laptop'

export interface Block {
  /** The paragraph before the block, on one line. */
  paragraph: string
  machines: MachineName[]
  text: string
  /** Absent for a block of commands. */
  file?: { name: string; mode: string }
}

export interface Step {
  /** The heading, with its number. */
  title: string
  blocks: Block[]
}

const places: Record<string, MachineName[]> = {
  'your laptop': ['laptop'],
  '`server-1`': ['server-1'],
  '`server-2` and `server-3`': ['server-2', 'server-3'],
  'each server': [...servers],
  'the witness': ['witness'],
}

function readBlock(paragraph: string, language: string, text: string): Block {
  const refuse = (remedy: string): never => {
    throw new Error(`the guide's test cannot place the block "${text.split('\n')[0]}": ${remedy}`)
  }
  const [place, other] = Object.keys(places).filter((each) => paragraph.toLowerCase().includes(`on ${each}`))
  if (place === undefined || other !== undefined)
    return refuse(`the paragraph before it must say "on" and one of: ${Object.keys(places).join('; ')}`)
  const machines = places[place]!
  if (language === 'sh') return { paragraph, machines, text }
  const [, name, mode = '644'] = /\bsave [^`]*as `([\w.-]+)`(?: with mode (\d+))?/i.exec(paragraph) ?? []
  if (name === undefined) return refuse('mark it as sh, or write "save this as `FILE`" before it')
  return { paragraph, machines, text, file: { name, mode } }
}

function readBlocks(section: string): Block[] {
  const parts = section.split(/^```(.*)\n([\s\S]*?)^```$/m)
  const blocks: Block[] = []
  for (let index = 0; index < parts.length; index += 3) {
    const [prose = '', language, text] = parts.slice(index)
    if (/```|~~~|^( {4}|\t)/m.test(prose)) throw new Error("the guide's test reads only unindented blocks with ```")
    const paragraph = prose.trim().split('\n\n').at(-1)!.replaceAll('\n', ' ')
    if (text !== undefined) blocks.push(readBlock(paragraph, language!, text))
  }
  return blocks
}

/** The sections that have blocks or a result. Throws if a block belongs on no machine. */
export function readSteps(page: string): Step[] {
  return page.split(/^## /m).flatMap((section) => {
    const blocks = readBlocks(section)
    return blocks.length > 0 || section.includes('**Result:**') ? { title: section.split('\n')[0]!, blocks } : []
  })
}

export const guides = { 'one-network': 'docs/start/one-network.md', shops: 'docs/start/production.md' }

export const readGuide = (name: keyof typeof guides): string =>
  readFileSync(join(import.meta.dir, '../../..', guides[name]), 'utf8')

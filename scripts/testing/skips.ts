import { attribute } from './failures.ts'

const marker = / \[skipped: ([^\]]*)\]/

/** The skipped tests of a JUnit report as bun:test writes it, each as `FILE: NAME (REASON)`. test/lab/conditional.ts writes the reasons. */
export function skipsOf(xml: string): string[] {
  return [...xml.matchAll(/<testcase\b([^>]*[^/])>\s*<skipped\b/g)].map(([, test = '']) => {
    const title = [attribute(test, 'classname'), attribute(test, 'name')].filter(Boolean).join(' > ')
    const reason = marker.exec(title)?.[1] ?? 'no reason given'
    return `${attribute(test, 'file')}: ${title.replace(marker, '')} (${reason})`
  })
}

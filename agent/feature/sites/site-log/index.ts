export { siteOfNode, specOf } from './site-facts.ts'

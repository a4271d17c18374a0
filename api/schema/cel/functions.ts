/**
 * The functions that Kubernetes gives to expressions: its own, and those of cel-go. Upstream:
 * pkg/cel/environment/base.go of k8s.io/apiserver.
 */
import { type CelType, listType, mapType, opaqueType, optionalType, paramType, simpleTypes, typeType } from './type.ts'

export interface Overload {
  /** Called on its first argument: `a.f(b)`. */
  isMember: boolean
  args: CelType[]
  result: CelType
  params: string[]
}

/**
 * One a line: its name, then for each way to call it `arguments>result`, with a dot in front where it is called on the
 * first. Capital letters are types that must agree.
 */
const declarations = `
!_ bool>bool
-_ double>double int>int
@in A,list(A)>bool A,map(A,B)>bool
@not_strictly_false bool>bool
@sortByAssociatedKeys .list(T),list(int)>list(T) .list(T),list(uint)>list(T) .list(T),list(double)>list(T)
  .list(T),list(bool)>list(T) .list(T),list(duration)>list(T) .list(T),list(timestamp)>list(T)
  .list(T),list(string)>list(T) .list(T),list(bytes)>list(T)
_!=_ A,A>bool
_%_ int,int>int uint,uint>uint
_*_ double,double>double int,int>int uint,uint>uint
_+_ bytes,bytes>bytes double,double>double duration,duration>duration duration,timestamp>timestamp
  timestamp,duration>timestamp int,int>int list(A),list(A)>list(A) string,string>string uint,uint>uint
_-_ double,double>double duration,duration>duration int,int>int timestamp,duration>timestamp
  timestamp,timestamp>duration uint,uint>uint
_/_ double,double>double int,int>int uint,uint>uint
_<=_ bool,bool>bool int,int>bool int,double>bool int,uint>bool uint,uint>bool uint,double>bool uint,int>bool
  double,double>bool double,int>bool double,uint>bool string,string>bool bytes,bytes>bool timestamp,timestamp>bool
  duration,duration>bool
_<_ bool,bool>bool int,int>bool int,double>bool int,uint>bool uint,uint>bool uint,double>bool uint,int>bool
  double,double>bool double,int>bool double,uint>bool string,string>bool bytes,bytes>bool timestamp,timestamp>bool
  duration,duration>bool
_==_ A,A>bool
_>=_ bool,bool>bool int,int>bool int,double>bool int,uint>bool uint,uint>bool uint,double>bool uint,int>bool
  double,double>bool double,int>bool double,uint>bool string,string>bool bytes,bytes>bool timestamp,timestamp>bool
  duration,duration>bool
_>_ bool,bool>bool int,int>bool int,double>bool int,uint>bool uint,uint>bool uint,double>bool uint,int>bool
  double,double>bool double,int>bool double,uint>bool string,string>bool bytes,bytes>bool timestamp,timestamp>bool
  duration,duration>bool
_?_:_ bool,A,A>A
_[?_] list(V),int>optional(V) optional(list(V)),int>optional(V) map(K,V),K>optional(V)
  optional(map(K,V)),K>optional(V)
_[_] list(A),int>A map(A,B),A>B optional(list(V)),int>optional(V) optional(map(K,V)),K>optional(V)
add .kubernetes.Quantity,kubernetes.Quantity>kubernetes.Quantity .kubernetes.Quantity,int>kubernetes.Quantity
allowed .kubernetes.authorization.Decision>bool
asApproximateFloat .kubernetes.Quantity>double
asInteger .kubernetes.Quantity>int
bool bool>bool string>bool
bytes bytes>bytes string>bytes
cel.@mapInsert map(K,V),K,V>map(K,V) map(K,V),map(K,V)>map(K,V)
charAt .string,int>string
check .kubernetes.authorization.PathCheck,string>kubernetes.authorization.Decision
  .kubernetes.authorization.ResourceCheck,string>kubernetes.authorization.Decision
cidr string>net.CIDR
compareTo .kubernetes.Quantity,kubernetes.Quantity>int .kubernetes.Semver,kubernetes.Semver>int
contains .string,string>bool
containsCIDR .net.CIDR,string>bool .net.CIDR,net.CIDR>bool
containsIP .net.CIDR,string>bool .net.CIDR,net.IP>bool
distinct .list(T)>list(T)
double double>double int>double string>double uint>double
duration duration>duration int>duration string>duration
dyn A>dyn
endsWith .string,string>bool
error .kubernetes.authorization.Decision>string
errored .kubernetes.authorization.Decision>bool
family .net.IP>int
fieldSelector .kubernetes.authorization.ResourceCheck,string>kubernetes.authorization.ResourceCheck
find .string,string>string
findAll .string,string>list(string) .string,string,int>list(string)
first .list(V)>optional(V)
flatten .list(list(T))>list(T) .list(dyn),int>list(dyn)
format .string,list(dyn)>string
format.byte >kubernetes.NamedFormat
format.date >kubernetes.NamedFormat
format.datetime >kubernetes.NamedFormat
format.dns1035Label >kubernetes.NamedFormat
format.dns1035LabelPrefix >kubernetes.NamedFormat
format.dns1123Label >kubernetes.NamedFormat
format.dns1123LabelPrefix >kubernetes.NamedFormat
format.dns1123Subdomain >kubernetes.NamedFormat
format.dns1123SubdomainPrefix >kubernetes.NamedFormat
format.labelValue >kubernetes.NamedFormat
format.named string>optional(kubernetes.NamedFormat)
format.qualifiedName >kubernetes.NamedFormat
format.uri >kubernetes.NamedFormat
format.uuid >kubernetes.NamedFormat
getDate .timestamp>int .timestamp,string>int
getDayOfMonth .timestamp>int .timestamp,string>int
getDayOfWeek .timestamp>int .timestamp,string>int
getDayOfYear .timestamp>int .timestamp,string>int
getEscapedPath .kubernetes.URL>string
getFullYear .timestamp>int .timestamp,string>int
getHost .kubernetes.URL>string
getHostname .kubernetes.URL>string
getHours .timestamp>int .timestamp,string>int .duration>int
getMilliseconds .timestamp>int .timestamp,string>int .duration>int
getMinutes .timestamp>int .timestamp,string>int .duration>int
getMonth .timestamp>int .timestamp,string>int
getPort .kubernetes.URL>string
getQuery .kubernetes.URL>map(string,list(string))
getScheme .kubernetes.URL>string
getSeconds .timestamp>int .timestamp,string>int .duration>int
group .kubernetes.authorization.Authorizer,string>kubernetes.authorization.GroupCheck
hasValue .optional(V)>bool
indexOf .list(A),A>int .string,string>int .string,string,int>int
int int>int double>int duration>int string>int timestamp>int uint>int
ip string>net.IP .net.CIDR>net.IP
ip.isCanonical string>bool
isCIDR string>bool
isGlobalUnicast .net.IP>bool
isGreaterThan .kubernetes.Quantity,kubernetes.Quantity>bool .kubernetes.Semver,kubernetes.Semver>bool
isIP string>bool
isInteger .kubernetes.Quantity>bool
isLessThan .kubernetes.Quantity,kubernetes.Quantity>bool .kubernetes.Semver,kubernetes.Semver>bool
isLinkLocalMulticast .net.IP>bool
isLinkLocalUnicast .net.IP>bool
isLoopback .net.IP>bool
isQuantity string>bool
isSemver string>bool string,bool>bool
isSorted .list(int)>bool .list(uint)>bool .list(double)>bool .list(bool)>bool .list(duration)>bool
  .list(timestamp)>bool .list(string)>bool .list(bytes)>bool
isURL string>bool
isUnspecified .net.IP>bool
join .list(string)>string .list(string),string>string
jsonpatch.escapeKey string>string
labelSelector .kubernetes.authorization.ResourceCheck,string>kubernetes.authorization.ResourceCheck
last .list(V)>optional(V)
lastIndexOf .list(A),A>int .string,string>int .string,string,int>int
lists.range int>list(int)
lowerAscii .string>string
major .kubernetes.Semver>int
masked .net.CIDR>net.CIDR
matches string,string>bool .string,string>bool
max .list(int)>int .list(uint)>uint .list(double)>double .list(bool)>bool .list(duration)>duration
  .list(timestamp)>timestamp .list(string)>string .list(bytes)>bytes
min .list(int)>int .list(uint)>uint .list(double)>double .list(bool)>bool .list(duration)>duration
  .list(timestamp)>timestamp .list(string)>string .list(bytes)>bytes
minor .kubernetes.Semver>int
name .kubernetes.authorization.ResourceCheck,string>kubernetes.authorization.ResourceCheck
namespace .kubernetes.authorization.ResourceCheck,string>kubernetes.authorization.ResourceCheck
optional.none >optional(V)
optional.of V>optional(V)
optional.ofNonZeroValue V>optional(V)
optional.unwrap list(optional(V))>list(V)
or .optional(V),optional(V)>optional(V)
orValue .optional(V),V>V
patch .kubernetes.Semver>int
path .kubernetes.authorization.Authorizer,string>kubernetes.authorization.PathCheck
prefixLength .net.CIDR>int
quantity string>kubernetes.Quantity
reason .kubernetes.authorization.Decision>string
replace .string,string,string>string .string,string,string,int>string
resource .kubernetes.authorization.GroupCheck,string>kubernetes.authorization.ResourceCheck
reverse .list(T)>list(T)
semver string>kubernetes.Semver string,bool>kubernetes.Semver
serviceAccount .kubernetes.authorization.Authorizer,string,string>kubernetes.authorization.Authorizer
sets.contains list(T),list(T)>bool
sets.equivalent list(T),list(T)>bool
sets.intersects list(T),list(T)>bool
sign kubernetes.Quantity>int
size bytes>int .bytes>int list(A)>int .list(A)>int map(A,B)>int .map(A,B)>int string>int .string>int
slice .list(T),int,int>list(T)
sort .list(int)>list(int) .list(uint)>list(uint) .list(double)>list(double) .list(bool)>list(bool)
  .list(duration)>list(duration) .list(timestamp)>list(timestamp) .list(string)>list(string)
  .list(bytes)>list(bytes)
split .string,string>list(string) .string,string,int>list(string)
startsWith .string,string>bool
string string>string bool>string bytes>string double>string duration>string int>string timestamp>string uint>string
  net.IP>string net.CIDR>string
strings.quote string>string
sub .kubernetes.Quantity,kubernetes.Quantity>kubernetes.Quantity .kubernetes.Quantity,int>kubernetes.Quantity
subresource .kubernetes.authorization.ResourceCheck,string>kubernetes.authorization.ResourceCheck
substring .string,int>string .string,int,int>string
sum .list(int)>int .list(uint)>uint .list(double)>double .list(duration)>duration
timestamp timestamp>timestamp int>timestamp string>timestamp
trim .string>string
type A>type(A)
uint uint>uint double>uint int>uint string>uint
unwrapOpt .list(optional(V))>list(V)
upperAscii .string>string
url string>kubernetes.URL
validate .kubernetes.NamedFormat,string>optional(list(string))
value .optional(V)>V
`

let known: Map<string, Overload[]> | undefined

/** Undefined: there is none of this name. `isPatch`: those are there too that only patches need. */
export function functionOf(name: string, isPatch = false): readonly Overload[] | undefined {
  if (name.startsWith('jsonpatch.') && !isPatch) return undefined
  known ??= new Map(declarations.trim().replaceAll('\n  ', ' ').split('\n').map(readFunction))
  return known.get(name)
}

function readFunction(line: string): [string, Overload[]] {
  const [name, ...signatures] = line.split(' ')
  const overloads = signatures.map((way) => {
    const isMember = way.startsWith('.')
    const end = way.lastIndexOf('>')
    const args = partsOf(way.slice(isMember ? 1 : 0, end)).map(readType)
    const params = [...new Set(way.match(/\b[A-Z]\b/g) ?? [])]
    return { isMember, args, result: readType(way.slice(end + 1)), params }
  })
  return [name!, overloads]
}

/** Between the commas that stand in no brackets. */
function partsOf(text: string): string[] {
  const parts: string[] = []
  let [depth, start] = [0, 0]
  for (let i = 0; i <= text.length; i++) {
    if (text[i] === '(') depth++
    else if (text[i] === ')') depth--
    else if ((text[i] === ',' || i === text.length) && depth === 0) {
      if (i > start) parts.push(text.slice(start, i))
      start = i + 1
    }
  }
  return parts
}

function readType(text: string): CelType {
  if (/^[A-Z]$/.test(text)) return paramType(text)
  const open = text.indexOf('(')
  if (open < 0) return simpleTypes[text] ?? opaqueType(text)
  const [first, second] = partsOf(text.slice(open + 1, -1)).map(readType)
  const name = text.slice(0, open)
  if (name === 'map') return mapType(first!, second!)
  if (name === 'type') return typeType(first)
  return name === 'list' ? listType(first!) : optionalType(first!)
}

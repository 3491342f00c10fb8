'use strict'
// An in-memory Kafka-compatible broker for tests. It starts in milliseconds and supports fault injection. index.d.ts
// documents the methods. The manual is docs/develop/test-broker.md in Odradek's repository.

const { spawn } = require('node:child_process')
const http = require('node:http')

class OdradekError extends Error {}
class NeedsFaults extends OdradekError {}

function binary() {
  const named = (process.env.ODRADEKTEST_BINARY || '').trim()
  if (named) return named
  const platform = `odradek-test-${process.platform}-${process.arch}`
  try {
    return require.resolve(`${platform}/odradek${process.platform === 'win32' ? '.exe' : ''}`)
  } catch {
    throw new OdradekError(`the package ${platform} is missing: install it together with odradek-test, ` +
      'or set ODRADEKTEST_BINARY to the path of odradek')
  }
}

const encode = (data) => (data === null || data === undefined ? null : Buffer.from(data).toString('base64'))
const decode = (text) => (text === null ? null : Buffer.from(text, 'base64'))

async function start({
  nodes = 1, topics = {}, settings = {}, likeProduction = false, registry = false, test, ...unknown
} = {}) {
  for (const name of Object.keys(unknown)) {
    throw new OdradekError(
      `unknown start option ${name}: expected nodes, topics, settings, likeProduction, registry or test`)
  }
  const args = ['test-broker', `--nodes=${nodes}`,
    ...Object.entries(topics).map(([name, count]) => `--topic=${name}:${count}`),
    ...Object.entries(settings).map(([key, value]) => `--set=${key}=${value}`),
    ...(likeProduction ? ['--like-production'] : []), ...(registry ? ['--registry'] : [])]
  const child = spawn(binary(), args, { windowsHide: true }) // exits when its stdin closes, so with this process
  let line = ''
  let said = ''
  child.stderr.on('data', (data) => { said += data })
  child.stdin.on('error', () => {}) // The exit is reported below.
  const ended = new Promise((resolve) => {
    child.on('error', (e) => resolve(e.message)).on('close', () => resolve(said.trim()))
  })
  await new Promise((resolve, reject) => {
    child.stdout.on('data', (data) => (line += data).includes('\n') && resolve())
    ended.then((why) => reject(new OdradekError(`the broker failed to start: ${why}`)))
  })
  const broker = new Broker(JSON.parse(line), child, ended, test)
  if (test) test.after(() => broker.close())
  return broker
}

class Broker {
  #control; #child; #ended; #test; #closed

  constructor({ bootstrap, control, registry }, child, ended, test) {
    this.bootstrap = bootstrap
    this.brokers = bootstrap.split(',')
    this.registryUrl = registry
    this.#control = control
    this.#child = child
    this.#ended = ended
    this.#test = test
    this.#hold('unref') // An unclosed broker must not keep this process alive.
  }

  #hold(how) {
    for (const handle of [this.#child, this.#child.stdin, this.#child.stdout, this.#child.stderr]) handle[how]()
  }

  async #ask(verb, fields = {}) {
    const response = await new Promise((resolve, reject) => {
      http.request(`${this.#control}/${verb}`, { method: 'POST', agent: false }, resolve)
        .on('error', (e) => reject(new OdradekError(`${verb}: the broker is not responding: ${e.message}`)))
        .end(JSON.stringify(fields))
    })
    const pieces = []
    for await (const piece of response) pieces.push(piece)
    const answer = JSON.parse(Buffer.concat(pieces))
    if (response.statusCode === 200) return answer
    if (response.statusCode !== 409) throw new OdradekError(answer.error)
    throw new NeedsFaults(`${answer.error}: skip the test with { skip: odradek.elsewhere }`)
  }

  finish() { return this.#ask('finish') }

  async close() {
    if (this.#closed) return
    this.#closed = true
    try {
      const { complaints, report } = await this.finish()
      if (this.#test?.passed === false) report.split('\n').forEach((l) => this.#test.diagnostic(l))
      if (complaints.length > 0) throw new OdradekError([...complaints, report].join('\n'))
    } finally {
      this.#hold('ref')
      this.#child.stdin.end()
      await this.#ended
    }
  }

  async topic(name, partitions = 1, configs = {}) {
    configs = Object.fromEntries(Object.entries(configs).map(([key, value]) => [key, String(value)]))
    await this.#ask('topic', { name, partitions, configs })
  }

  async records(topic, atLeast = 0) {
    const { records } = await this.#ask('records', { topic, least: atLeast })
    return records.map((r) => ({ ...r, key: decode(r.key), value: decode(r.value),
      headers: r.headers.map((h) => [h.key, decode(h.value)]) }))
  }

  async send(topic, ...records) {
    records = records.map((r) => (typeof r === 'string' || r instanceof Uint8Array ? { value: r } : r))
      .map(({ headers = {}, ...r }) => ({ ...r, key: encode(r.key), value: encode(r.value),
        headers: (Array.isArray(headers) ? headers : Object.entries(headers))
          .map(([key, value]) => ({ key, value: encode(value) })) }))
    await this.#ask('send', { topic, records })
  }

  on(request, selectors = {}) {
    const add = async (action, more) => {
      const { rule } = await this.#ask('on', { ...selectors, request, action, ...more })
      const wait = async (least = 1) => (await this.#ask('hits', { rule, least })).hits
      return { wait, hits: () => wait(0), remove: async () => { await this.#ask('remove', { rule }) } }
    }
    return {
      error: (code) => add('error', { code: String(code) }),
      delay: (ms) => add('delay', { ms }),
      throttle: (ms) => add('throttle', { ms }),
      loseRequest: () => add('loseRequest'),
      loseAnswer: () => add('loseAnswer'),
      close: () => add('close'),
      count: () => add('count'),
    }
  }

  async committed(group, topic, partition = 0) {
    return (await this.#ask('committed', { group, topic, partition })).offset
  }
  async leader(topic, partition = 0) { return (await this.#ask('leader', { topic, partition })).node }
  async moveLeader(topic, partition = 0) { return (await this.#ask('moveLeader', { topic, partition })).node }
  async moveCoordinator(group) { return (await this.#ask('moveCoordinator', { group })).node }
  async kill(node = 1) { await this.#ask('kill', { node }) }
  async powerOff(node = 1) { await this.#ask('powerOff', { node }) }
  async stop(node = 1) { await this.#ask('stop', { node }) }
  async start(node = 1) { await this.#ask('start', { node }) }
  async pause(node, ms) { await this.#ask('pause', { node, ms }) }
  async fillDisk(node = 1) { await this.#ask('fillDisk', { node }) }
  async freeDisk(node = 1) { await this.#ask('freeDisk', { node }) }
  async cut(a, b) { await this.#ask('cut', { a, b }) }
  async heal() { await this.#ask('heal') }
  async expire(group, member) { await this.#ask('expire', { group, member }) }
  async advance(ms) { await this.#ask('advance', { ms }) }
}

const CONTROLLER = 100
const elsewhere = (process.env.ODRADEKTEST_BOOTSTRAP || '').trim() !== ''

module.exports = { start, elsewhere, CONTROLLER, OdradekError, NeedsFaults }

// The chat client of Trunkline. A page adds it with <script src="https://bus.example.com/chat/client.js" defer></script>.
// Everything that it receives becomes text. It never writes HTML.
(() => {
  'use strict';

  /** @typedef {{ conversation: string, token: string }} Visitor */
  /** @typedef {{ id?: string, type: string, data: string }} ServerEvent */
  /** @typedef {{ id: string, text: string, value?: string }} Outgoing */

  const script = document.currentScript;
  if (!(script instanceof HTMLScriptElement)) throw new Error('load the chat with a plain <script> tag');

  /** The options. Each one is also an attribute of the script, such as `data-title`. Paths are relative to the script. */
  const options = {
    start: 'start',
    events: '{key}/events',
    messages: 'messages',
    title: 'Chat',
    greeting: '',
    suggestions: '',
    placeholder: 'Write a message',
    send: 'Send',
    close: 'Close',
    sending: 'Sending…',
    refused: 'Not sent',
    offline: 'Connecting…',
    gap: 'Some messages are no longer available.',
    expired: 'The conversation has expired. This is a new one.',
    ...script.dataset,
  };

  /** The first and the longest pause between attempts, in milliseconds. */
  const PAUSES = { first: 500, longest: 10_000 };
  /** The time without data after which a request counts as lost. An idle stream has a comment within 15 seconds. */
  const SILENCE = 40_000;
  /** The most entries that the log shows. */
  const ENTRIES = 500;
  const LINK_PROTOCOLS = ['http:', 'https:', 'mailto:'];

  const url = (/** @type {string} */ path) => new URL(path, script.src).href;
  const sleep = (/** @type {number} */ time) => new Promise((resolve) => setTimeout(resolve, time));

  /**
   * Waits before the next attempt: longer after each failure, and at least as long as the bus asks.
   * @param {number} failures
   * @param {Response} [response]
   * @param {number} [retry] The pause that a stream has asked for.
   */
  function backOff(failures, response, retry = 0) {
    const own = Math.min(PAUSES.first * 2 ** failures, PAUSES.longest) * (1 - Math.random() / 2);
    return sleep(Math.max(own, retry, 1000 * (Number(response?.headers.get('retry-after')) || 0)));
  }

  /**
   * Returns a value that outlives the page. If the browser refuses its storage, the value lasts until a reload.
   * @param {'localStorage' | 'sessionStorage'} storage
   * @param {string} name
   */
  function stored(storage, name) {
    const key = `trunkline.${name} ${url(options.start)}`;
    let fallback = '';
    return {
      get() {
        try {
          return window[storage].getItem(key) ?? fallback;
        } catch {
          return fallback;
        }
      },
      set(/** @type {string} */ value) {
        try {
          window[storage].setItem(key, value);
        } catch {
          fallback = value;
        }
      },
    };
  }

  /**
   * Returns the members of a JSON object, and none for any other text.
   * @param {string} text
   * @returns {Record<string, unknown>}
   */
  function members(text) {
    try {
      return Object(JSON.parse(text));
    } catch {
      return {};
    }
  }

  /**
   * Reads server-sent events as the bus writes them. Calls `onData` for each chunk, even a comment, and `onRetry` with
   * the pause before the next request.
   * @param {ReadableStream<Uint8Array>} body
   * @param {() => void} onData
   * @param {(pause: number) => void} onRetry
   * @returns {AsyncGenerator<ServerEvent>}
   */
  async function* serverEvents(body, onData, onRetry) {
    const [reader, decoder] = [body.getReader(), new TextDecoder()];
    /** The fields of the event that is being read. @type {Map<string, string>} */
    const fields = new Map();
    let rest = '';
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      onData();
      const lines = (rest + decoder.decode(chunk.value, { stream: true })).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        const [, name, value] = /^(\w+): (.*)$/s.exec(line) ?? [];
        if (name === 'retry') onRetry(Number(value) || 0);
        else if (name) fields.set(name, value);
        if (line) continue;
        const data = fields.get('data');
        if (data !== undefined) yield { id: fields.get('id'), type: fields.get('event') ?? 'message', data };
        fields.clear();
      }
    }
  }

  /** The conversation of this browser with the bus. All tabs share its visitor. */
  class Conversation {
    #visitor = stored('localStorage', 'visitor');
    /** @type {Promise<Visitor> | undefined} */
    #starting;
    /** The end of the messages that wait to be posted, one after the other. @type {Promise<unknown>} */
    #outbox = Promise.resolve();
    /** The conversation that is being read, and the id of its last event. */
    #cursor = { conversation: '', id: '' };
    /** The pause that the last stream has asked for, in milliseconds. */
    #retry = 0;

    get exists() {
      return this.#known() !== undefined;
    }

    /**
     * Reads events forever. A hidden tab pauses, because browsers allow only six connections to a host.
     * @param {(event: ServerEvent) => void} onEvent
     * @param {(isOnline: boolean) => void} onState
     */
    async listen(onEvent, onState) {
      for (let failures = 0; ; failures++) {
        while (document.hidden) {
          await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
        }
        const began = Date.now();
        // A lost connection is no different from a response that has ended.
        const response = await this.#read(onEvent, () => onState(true)).catch(() => undefined);
        onState(false);
        if (Date.now() - began > PAUSES.longest) failures = 0;
        await backOff(failures, response, this.#retry);
      }
    }

    /**
     * Posts a message after all earlier ones. Resolves with whether the bus has accepted it.
     * @param {Outgoing} message
     */
    send(message) {
      return (this.#outbox = this.#outbox.then(() => this.#post(message)));
    }

    /**
     * Reads the events of one request.
     * @param {(event: ServerEvent) => void} onEvent
     * @param {() => void} onOnline
     */
    async #read(onEvent, onOnline) {
      const visitor = await this.#current();
      if (this.#cursor.conversation !== visitor.conversation) {
        if (this.#cursor.id) onEvent({ type: 'expired', data: '' });
        this.#cursor = { conversation: visitor.conversation, id: '' };
      }
      const request = new AbortController();
      const abort = () => request.abort();
      let watchdog = setTimeout(abort, SILENCE);
      const onData = () => {
        clearTimeout(watchdog);
        watchdog = setTimeout(abort, SILENCE);
        onOnline();
      };
      document.addEventListener('visibilitychange', abort, { signal: request.signal });
      try {
        const headers = this.#cursor.id ? { 'last-event-id': this.#cursor.id } : undefined;
        const response = await this.#fetch(visitor, options.events, { headers, signal: request.signal });
        if (!response.ok || !response.body) return response;
        for await (const event of serverEvents(response.body, onData, (pause) => (this.#retry = pause))) {
          this.#cursor.id = event.id ?? this.#cursor.id;
          onEvent(event);
        }
        return response;
      } finally {
        clearTimeout(watchdog);
        abort();
      }
    }

    /**
     * Posts a message until the bus accepts or refuses it. Its key makes a repetition harmless.
     * @param {Outgoing} message
     */
    async #post(message) {
      const headers = { 'content-type': 'application/json', 'idempotency-key': message.id };
      const request = { method: 'POST', headers, body: JSON.stringify(message) };
      for (let failures = 0; ; failures++) {
        const response = await this.#current()
          .then((visitor) => this.#fetch(visitor, options.messages, { ...request, signal: AbortSignal.timeout(SILENCE) }))
          .catch(() => undefined);
        if (response && response.status < 500 && ![401, 408, 409, 429].includes(response.status)) return response.ok;
        await backOff(failures, response);
      }
    }

    /**
     * Sends a request of a visitor. Forgets the visitor if the bus no longer accepts the token.
     * @param {Visitor} visitor
     * @param {string} path
     * @param {RequestInit} request
     */
    async #fetch({ conversation, token }, path, request) {
      const headers = { ...request.headers, authorization: `Bearer ${token}` };
      const response = await fetch(url(path.replace('{key}', conversation)), { ...request, headers });
      if (response.status === 401 && this.#known()?.token === token) this.#visitor.set('');
      return response;
    }

    /** @returns {Visitor | undefined} */
    #known() {
      const { conversation, token } = members(this.#visitor.get());
      return typeof conversation === 'string' && typeof token === 'string' ? { conversation, token } : undefined;
    }

    /** Returns the visitor, and creates one if there is none. */
    async #current() {
      return this.#known() ?? (this.#starting ??= this.#start().finally(() => (this.#starting = undefined)));
    }

    async #start() {
      const response = await fetch(url(options.start), { method: 'POST', signal: AbortSignal.timeout(SILENCE) });
      const text = await response.text();
      // Another tab may have been faster.
      if (response.ok && !this.exists) this.#visitor.set(text);
      const visitor = this.#known();
      if (visitor) return visitor;
      await backOff(0, response);
      throw new Error(`the start has failed with status ${response.status}`);
    }
  }

  const STYLE = `
    :host { all: initial; font: 16px/1.4 system-ui, sans-serif; color: #1f2328; --color: var(--chat-color, #1d5fbf) }
    * { box-sizing: border-box }
    [hidden] { display: none !important }
    button, input { font: inherit }
    button { min-height: 44px; padding: 0 18px; border: 0; border-radius: 22px; cursor: pointer;
      background: var(--color); color: #fff }
    :focus-visible { outline: 2px solid #1f2328; outline-offset: 2px }
    .launcher, .panel { position: fixed; right: 20px; bottom: 20px; z-index: 2147483000; box-shadow: 0 6px 28px #0004 }
    .launcher.unread::after { content: ''; position: absolute; top: -2px; right: -2px; width: 16px; height: 16px;
      border-radius: 50%; background: #cf222e }
    .panel { display: flex; flex-direction: column; width: 380px; height: min(600px, 100dvh - 40px); overflow: hidden;
      border-radius: 14px; background: #fff }
    header { display: flex; align-items: center; justify-content: space-between; padding: 6px 4px 6px 16px;
      background: var(--color); color: #fff; font-weight: 600 }
    header button { font-size: 24px; outline-color: #fff !important; outline-offset: -4px !important }
    .log { flex: 1; display: flex; flex-direction: column; gap: 8px; padding: 14px; overflow-y: auto;
      overscroll-behavior: contain; outline-offset: -2px }
    .entry { max-width: 85%; align-self: flex-start }
    .entry p { margin: 0; padding: 8px 12px; border-radius: 14px; background: #eef0f3; white-space: pre-wrap;
      overflow-wrap: anywhere }
    .entry.own { align-self: flex-end; text-align: end }
    .entry.own p { background: var(--color); color: #fff; text-align: start }
    .note, .status, small { color: #57606a; font-size: 13px }
    .note, .status { text-align: center }
    .actions { display: flex; flex-wrap: wrap; gap: 6px; margin-top: 6px }
    .actions:empty { display: none }
    .actions > * { display: flex; align-items: center; min-height: 40px; padding: 0 14px; border: 1px solid;
      border-radius: 20px; background: #fff; color: var(--color); overflow-wrap: anywhere }
    form { display: flex; gap: 8px; padding: 10px; border-top: 1px solid #d8dee4 }
    input { flex: 1; min-width: 0; padding: 0 14px; border: 1px solid #8c959f; border-radius: 22px }
    @media (max-width: 480px) { .panel { inset: 0; width: auto; height: 100dvh; border-radius: 0 } }`;

  /**
   * Creates an element. Strings among its children become text.
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Tag} tag
   * @param {Record<string, string>} attributes
   * @param {...(Node | string)} children
   */
  function element(tag, attributes, ...children) {
    const created = document.createElement(tag);
    for (const [name, value] of Object.entries(attributes)) created.setAttribute(name, value);
    created.append(...children);
    return created;
  }

  /**
   * Returns the items of a list that have a text.
   * @param {unknown} list
   * @returns {{ text: string, value?: unknown, url?: unknown }[]}
   */
  const withText = (list) => (Array.isArray(list) ? list.filter((item) => typeof item?.text === 'string') : []);

  /**
   * Returns a link, or nothing if the address is not that of a web page or a mailbox.
   * @param {{ text: string, url?: unknown }} item
   */
  function link({ text, url }) {
    try {
      const { protocol, href } = new URL(String(url));
      const attributes = { href, target: '_blank', rel: 'noopener noreferrer' };
      return LINK_PROTOCOLS.includes(protocol) ? [element('a', attributes, text)] : [];
    } catch {
      return [];
    }
  }

  /** The button in the corner of the page, and the panel that it opens. */
  class Chat {
    #conversation = new Conversation();
    #isListening = false;
    #wasOpen = stored('sessionStorage', 'open');
    /** The id of the last event that the visitor has seen, and that of the last one that has arrived. */
    #seen = stored('localStorage', 'seen');
    #last = '';
    /** The ids of messages from this page that are shown already, although their event has not arrived. */
    #shown = new Set();

    #launcher = element('button', { class: 'launcher', 'aria-haspopup': 'dialog' }, options.title);
    #close = element('button', { 'aria-label': options.close }, '×');
    #log = element('div', { class: 'log', role: 'log', tabindex: '0', 'aria-label': options.title });
    #status = element('div', { class: 'status', role: 'status' });
    #input = element('input', {
      placeholder: options.placeholder,
      'aria-label': options.placeholder,
      maxlength: '2000',
      autocomplete: 'off',
      enterkeyhint: 'send',
    });
    #form = element('form', {}, this.#input, element('button', {}, options.send));
    #panel = element(
      'section',
      { class: 'panel', role: 'dialog', 'aria-label': options.title, hidden: '' },
      element('header', {}, options.title, this.#close),
      this.#log,
      this.#status,
      this.#form,
    );

    /** Adds the chat to the page. It sends no request until a visitor opens it for the first time. */
    mount() {
      const style = new CSSStyleSheet();
      style.replaceSync(STYLE);
      const root = document.body.appendChild(element('div', {})).attachShadow({ mode: 'open' });
      root.adoptedStyleSheets = [style];
      root.append(this.#launcher, this.#panel);
      this.#launcher.addEventListener('click', () => this.#toggle(true).focus());
      this.#close.addEventListener('click', () => this.#toggle(false).focus());
      this.#panel.addEventListener('keydown', ({ key }) => key === 'Escape' && this.#toggle(false).focus());
      this.#form.addEventListener('submit', (event) => {
        event.preventDefault();
        if (this.#input.value.trim()) this.#say(this.#input.value);
        this.#input.value = '';
      });
      const buttons = options.suggestions.split('|').filter(Boolean).map((text) => ({ text }));
      if (options.greeting) this.#show({ text: options.greeting, buttons }, false);
      this.#toggle((this.#wasOpen.get() || String('open' in options)) === 'true');
    }

    /** Opens or closes the panel. Returns the element that should get the focus. */
    #toggle(/** @type {boolean} */ isOpen) {
      [this.#panel.hidden, this.#launcher.hidden] = [!isOpen, isOpen];
      this.#wasOpen.set(String(isOpen));
      this.#log.scrollTop = this.#log.scrollHeight;
      this.#markUnread();
      if (!this.#isListening && (isOpen || this.#conversation.exists)) {
        this.#isListening = true;
        const onState = (/** @type {boolean} */ isOnline) => (this.#status.textContent = isOnline ? '' : options.offline);
        this.#conversation.listen((event) => this.#receive(event), onState);
      }
      return isOpen ? this.#input : this.#launcher;
    }

    #markUnread() {
      if (!this.#last) return;
      if (!this.#panel.hidden) this.#seen.set(this.#last);
      this.#launcher.classList.toggle('unread', this.#last !== this.#seen.get());
    }

    #receive(/** @type {ServerEvent} */ { id, type, data }) {
      const message = members(data);
      if (type === 'gap' || type === 'expired') this.#add(element('div', { class: 'note' }, options[type]));
      if (type === 'visitor' && !this.#shown.delete(message.id)) this.#show({ text: message.text }, true);
      if (type === 'message') this.#show(message, false);
      this.#last = id ?? this.#last;
      this.#markUnread();
    }

    /**
     * Shows a message of the visitor, and sends it.
     * @param {string} text
     * @param {unknown} [value] The value of a button.
     */
    async #say(text, value) {
      const id = crypto.getRandomValues(new Uint32Array(4)).join('-');
      const state = element('small', {}, options.sending);
      this.#shown.add(id);
      this.#show({ text }, true).append(state);
      this.#log.scrollTop = this.#log.scrollHeight;
      const isAccepted = await this.#conversation.send({ id, text, ...(typeof value === 'string' && { value }) });
      state.textContent = isAccepted ? '' : options.refused;
    }

    /**
     * @param {Record<string, unknown>} message
     * @param {boolean} isOwn
     */
    #show({ text, buttons, links }, isOwn) {
      const choices = withText(buttons).map(({ text, value }) => {
        const button = element('button', {}, text);
        button.addEventListener('click', () => this.#say(text, value));
        return button;
      });
      const bubble = typeof text === 'string' ? [element('p', { dir: 'auto' }, text)] : [];
      const actions = element('div', { class: 'actions' }, ...withText(links).flatMap(link), ...choices);
      return this.#add(element('div', { class: isOwn ? 'entry own' : 'entry' }, ...bubble, actions));
    }

    /** Appends an entry to the log, and scrolls to it unless the visitor is reading older ones. */
    #add(/** @type {HTMLElement} */ entry) {
      const log = this.#log;
      const isAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 80;
      log.append(entry);
      if (log.childElementCount > ENTRIES) log.firstElementChild?.remove();
      if (isAtEnd) log.scrollTop = log.scrollHeight;
      return entry;
    }
  }

  if (document.readyState === 'loading') document.addEventListener('DOMContentLoaded', () => new Chat().mount());
  else new Chat().mount();
})();

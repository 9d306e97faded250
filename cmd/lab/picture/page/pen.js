// Draws on one canvas. Colours are the names of variables in diagram.css.

class Pen {
  opacity = 1;  // Of all that is drawn.
  #colours = new Map();

  constructor(className) {
    this.canvas = element('canvas', className);
    this.canvas.setAttribute('aria-hidden', 'true');
    this.context = this.canvas.getContext('2d');
    this.style = getComputedStyle(this.canvas);
  }

  // Setting the size empties a canvas. After clearRect(), Chromium would print it white.
  reset({width, height}, density) {
    this.canvas.width = width * density;
    this.canvas.height = height * density;
    this.context.scale(density, density);
    this.context.lineJoin = 'round';
    this.#colours.clear();
  }

  #dip(colour, alpha = 1) {
    if (!this.#colours.has(colour)) this.#colours.set(colour, this.style.getPropertyValue(`--${colour}`));
    this.context.fillStyle = this.context.strokeStyle = this.#colours.get(colour);
    this.context.globalAlpha = alpha * this.opacity;
    this.context.beginPath();
  }

  #stroke({width = 1, dash = []}) {
    this.context.lineWidth = width;
    this.context.setLineDash(dash);
    this.context.stroke();
    this.context.setLineDash([]);
  }

  // Each line is [x0, y0, x1, y1]. A style has width, alpha and dash.
  lines(lines, colour, style = {}) {
    this.#dip(colour, style.alpha);
    for (const [x0, y0, x1, y1] of lines) {
      this.context.moveTo(x0, y0);
      this.context.lineTo(x1, y1);
    }
    this.#stroke(style);
  }

  curve(points, colour, style = {}) {
    this.#dip(colour, style.alpha);
    for (const [x, y] of corners(points)) this.context.lineTo(x, y);
    this.#stroke(style);
  }

  area(points, colour, alpha) {
    this.#dip(colour, alpha);
    for (const [x, y] of corners(points)) this.context.lineTo(x, y);
    this.context.fill();
  }

  // Each box is [x, y, width, height].
  boxes(boxes, colour, alpha) {
    this.#dip(colour, alpha);
    for (const box of boxes) this.context.fillRect(...box);
  }

  disc([x, y], radius, colour) {
    this.#dip(colour);
    this.context.arc(x, y, radius, 0, 2 * Math.PI);
    this.context.fill();
  }

  ring([x, y], radius, colour, style = {}) {
    this.#dip(colour);
    this.context.arc(x, y, radius, 0, 2 * Math.PI);
    this.#stroke(style);
  }

  arrow(line, colour, style = {}) {
    const [x0, y0, x1, y1] = line, angle = Math.atan2(y1 - y0, x1 - x0), size = 5 + 2 * (style.width ?? 1);
    const barb = turn => [x1 - size * Math.cos(angle + turn), y1 - size * Math.sin(angle + turn)];
    this.lines([line], colour, style);
    this.area([[x1, y1], barb(-0.33), barb(0.33)], colour, style.alpha);
  }

  within(box, draw) {
    this.context.save();
    this.context.beginPath();
    this.context.rect(...box);
    this.context.clip();
    draw();
    this.context.restore();
  }

  font(size, weight = 400) {
    this.context.font = `${weight} ${size}px ${this.style.fontFamily}`;
  }

  widthOf(text) {
    return this.context.measureText(clean(text)).width;
  }

  // As much of text as fits, or nothing.
  fit(text, room) {
    if (this.widthOf(text) <= room) return text;
    let length = Math.floor(text.length * room / this.widthOf(text));
    while (length > 3 && this.widthOf(shorten(text, length)) > room) length--;
    return length > 3 ? shorten(text, length) : '';
  }

  // A halo keeps the text readable on top of lines.
  text(text, x, y, colour, align = 'left') {
    this.context.textAlign = align;
    this.context.lineWidth = 4;
    this.#dip('ground', 0.9);
    this.context.strokeText(clean(text), x, y);
    this.#dip(colour);
    this.context.fillText(clean(text), x, y);
  }

  // Makes a part of the last text bold, and keeps its width.
  stress(part, x, y, colour) {
    this.#dip(colour);
    this.context.lineWidth = 0.6;
    this.context.strokeText(clean(part), x, y);
    this.context.fillText(clean(part), x, y);
  }
}

// Leaves out the points in the middle of a level stretch.
function corners(points) {
  return points.filter(([x, y], i) => {
    const before = points[i - 1], after = points[i + 1];
    return !(before?.[1] === y && after?.[1] === y && (x - before[0]) * (after[0] - x) > 0);
  });
}

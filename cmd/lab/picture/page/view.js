// Where things are on the screen, and which part of the time is in view.

const HEIGHTS = {statements: 66, axis: 48, laneMin: 1.5, laneMax: 112, curveMin: 60, curveMax: 160, below: 8};

class View {
  from = 0;  // The part in view, as shares of the scale.
  to = 1;
  wantsEven = false;  // The user has switched stretched time off.

  constructor(picture, isLive) {
    this.picture = picture;
    this.isLive = isLive;
    this.moments = isLive ? null : momentsOf(picture);
    this.isStretched = this.moments?.length <= FEW_MOMENTS;
    this.quiets = isLive || this.isStretched ? [] : quietsOf(picture);
    this.isFolded = true;
    this.top = isLive ? 24 : HEIGHTS.statements;
    this.update();
  }

  // Follows a picture that has grown. A view of a part stays on its times.
  update() {
    const times = this.isWhole() ? null : [this.scale.time(this.from), this.scale.time(this.to)];
    if (this.isLive) {
      this.moments = liveMomentsOf(this.picture);
      this.isStretched = this.moments !== null && !this.wantsEven;
    }
    this.folds = this.isFolded && !this.isStretched ? this.quiets : [];
    this.scale = this.isStretched ? stretchedScale(this.moments)
      : this.folds.length > 0 ? foldedScale(this.picture, this.folds) : evenScale(this.picture);
    if (times) this.showTimes(...times);
    this.rows = rowsOf(this.picture).filter(node => !node.isHidden);
    this.rowOf = [];
    this.rows.forEach((node, row) => { this.rowOf[node.index] = row; });
  }

  heightWith(lane, curve) {
    return this.top + lane * this.rows.length + HEIGHTS.axis + curve + HEIGHTS.below;
  }

  layOut(width, height, namesWidth) {
    const spare = height - this.heightWith(HEIGHTS.laneMax, 0);
    this.width = width;
    this.height = height;
    this.left = clamp(namesWidth + 16, 54, Math.max(54, width / 4));
    this.right = Math.max(this.left + 1, width - 14);
    this.curveHeight = clamp(Math.max(height * 0.17, spare), HEIGHTS.curveMin, HEIGHTS.curveMax);
    this.lane = clamp((height - this.heightWith(0, this.curveHeight)) / (this.rows.length || 1), 1, HEIGHTS.laneMax);
    this.bottom = this.top + this.lane * this.rows.length;
    this.curveTop = this.bottom + HEIGHTS.axis;
    this.curveBottom = this.curveTop + this.curveHeight;
  }

  get isRoomy() { return this.lane >= 20; }
  get middle() { return (this.left + this.right) / 2; }

  // A little more than is in view, so that rounding loses nothing at the edges.
  get firstTime() { return this.scale.time(this.from) - 0.001; }
  get lastTime() { return this.scale.time(this.to) + 0.001; }

  x(time) { return this.left + (this.scale.share(time) - this.from) / (this.to - this.from) * (this.right - this.left); }
  y(node) { return this.top + (this.rowOf[node.index] + 0.5) * this.lane; }
  place({time, node}) { return [this.x(time), this.y(node)]; }
  shareAt(x) { return this.from + (x - this.left) / (this.right - this.left) * (this.to - this.from); }
  timeAt(x) { return this.scale.time(this.shareAt(x)); }
  nodeAt(y) { return this.rows[Math.floor((y - this.top) / this.lane)] ?? null; }
  visible(list) { return during(list, this.firstTime, this.lastTime); }
  shows(time) { return time >= this.firstTime && time <= this.lastTime; }
  isWhole() { return this.to - this.from >= 1; }

  // Times are whole milliseconds: a narrower view shows nothing new.
  get narrowest() { return Math.min(0.05, 5 / Math.max(1, this.picture.end - this.picture.start)); }

  show(from, to) {
    const width = clamp(to - from, this.narrowest, 1);
    this.from = clamp(from, 0, 1 - width);
    this.to = this.from + width;
  }

  showTimes(from, to, margin = 0) {
    const first = this.scale.share(from), last = this.scale.share(to);
    this.show(first - margin, last + margin);
  }

  // Multiplies the time in view by factor. What is at x stays there.
  zoom(factor, x = this.middle) {
    const fixed = this.shareAt(x), by = Math.max(factor, this.narrowest / (this.to - this.from));
    this.show(fixed - (fixed - this.from) * by, fixed + (this.to - fixed) * by);
  }

  pan(pixels) {
    if (!this.isWhole()) this.show(this.shareAt(this.left + pixels), this.shareAt(this.right + pixels));
  }

  toggleFolds() {
    this.isFolded = !this.isFolded;
    this.update();
  }

  toggleStretch() {
    this.isStretched = !this.isStretched && this.moments !== null;
    this.wantsEven = !this.isStretched;
    this.update();
  }
}

// The rows above which a partition has a wall.
function wallsOf(rows, {sides}) {
  return [...rows.keys()].filter(row => row > 0 && sides[rows[row].index] !== sides[rows[row - 1].index]);
}

// The sides of the longest partition stand together, if that takes far fewer walls.
function rowsOf({nodes, partitions}) {
  const longest = closest(partitions, ({from, to}) => from - to);
  if (!longest) return [...nodes];
  const cost = rows => partitions.reduce((sum, part) => sum + (part.to - part.from) * wallsOf(rows, part).length, 0);
  const grouped = [...nodes].sort((a, b) => longest.sides[a.index] - longest.sides[b.index]);
  return cost(grouped) < 0.6 * cost(nodes) ? grouped : [...nodes];
}

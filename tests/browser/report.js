require('./harness').run();

"""The private names that shared tests need. A release's tests get this file from today's tree."""

# After these times the package gives up on a node. A busy machine can stall one for longer.
LIMITS = ["gossip_node." + name for name in (
    "_front.ANSWER_S", "_remote.CATCH_UP_S", "_remote.STALL_S", "_worker.CATCH_UP_S", "_worker.STALL_S")]

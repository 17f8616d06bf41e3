using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// The last poll of a consumer of /v1. A response can be lost on its way, so the positions advance only when the client returns its
/// receipt. Until then, each poll starts at the same records. One call at a time.
/// </summary>
internal sealed class Receipts(ConsumerState state, OffsetStore offsets)
{
    private (string Receipt, IReadOnlyList<(FetchPlan Plan, Offset Next)> Moves)? _open;
    private string? _committed;

    /// <summary>Takes back the advances of a poll, and keeps them for its commit.</summary>
    public void Hold(string receipt, IReadOnlyList<(FetchPlan Plan, Offset Next)> moves)
    {
        state.Retract(moves);
        _open = (receipt, moves);
    }

    /// <summary>Commits the last poll. Can be repeated.</summary>
    /// <exception cref="RequestException">The receipt is out of date, or the group rejected the commit.</exception>
    public async Task CommitAsync(string receipt)
    {
        if (receipt == _committed)
        {
            return;
        }
        if (_open is not var (open, moves) || open != receipt)
        {
            throw Stale("It is not that of this consumer's last poll.");
        }
        try
        {
            bool hasAdvanced = moves.All(move => state.TryAdvance(move.Plan, move.Next));
            IReadOnlyList<OffsetToCommit> due = state.Uncommitted;
            if (!hasAdvanced || moves.Select(move => move.Plan.Partition).Except(due.Select(each => each.Partition)).Any())
            {
                throw Stale("The group has rebalanced since its poll.");
            }
            await offsets.CommitAsync(due);
            _committed = receipt;
        }
        catch
        {
            state.Retract(moves);
            throw;
        }
    }

    private static RequestException Stale(string reason) =>
        new(
            new GatewayError(
                StatusCodes.Status409Conflict,
                "STALE_RECEIPT",
                StatusCodes.Status409Conflict,
                $"The receipt is out of date. {reason} Poll again: uncommitted records are delivered again."
            )
        );
}

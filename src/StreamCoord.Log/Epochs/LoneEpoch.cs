namespace StreamCoord.Log.Epochs;

/// <summary>A recovered log's last batch, which is the only one of its leader epoch. Nothing in the log confirms that epoch.</summary>
/// <param name="Epoch">The epoch in its header.</param>
/// <param name="Before">The epoch of the batch before it, or <see cref="LeaderEpoch.Unknown"/>.</param>
/// <param name="Offset">Its base offset.</param>
internal sealed record LoneEpoch(LeaderEpoch Epoch, LeaderEpoch Before, Offset Offset)
{
    /// <summary>Returns the epoch to assume instead, if this one is newer than a batch at its offset can have.</summary>
    public LeaderEpoch? Correct(LeaderEpoch newest)
    {
        // If earlier batches exceed the limit too, it is the limit that is wrong, as after the loss of a single silo's database.
        if (Epoch <= newest || Before > newest || newest == LeaderEpoch.Unknown)
        {
            return null;
        }
        return Enumerable
            .Range(0, 31)
            .Select(bit => new LeaderEpoch(Epoch.Value ^ (1 << bit)))
            .Where(epoch => Before <= epoch && epoch <= newest)
            .DefaultIfEmpty(LeaderEpoch.Max(Before, new LeaderEpoch(0)))
            .Min();
    }
}

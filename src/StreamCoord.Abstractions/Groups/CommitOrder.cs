namespace StreamCoord.Groups;

/// <summary>
/// Keeps a consumer's commits of offsets in order. An attempt that got no response could otherwise arrive after the next commit, and move
/// the offsets back. The consumer registers as a sender, and numbers its attempts. Each term of a coordinator has one. Thread-safe.
/// </summary>
/// <remarks>Both travel in the request context.</remarks>
internal sealed class CommitOrder
{
    /// <summary>The number of the call that registers a sender. Each such call needs a new id, so that a late one revives none.</summary>
    public const long Registration = 0;

    public const string NumberKey = "streamcoord.commit-number";

    private const string SenderKey = "streamcoord.commit-sender";
    private const int SendersMax = 4_096;

    // Its own lock. A sender that is forgotten registers again.
    private readonly Dictionary<Guid, long> _lastNumbers = [];

    /// <summary>Makes one attempt. A registration and an unknown sender get the <see cref="ChangeTickets.Refusal"/>.</summary>
    public static async Task<OffsetsReply> CallAsync(Guid sender, long number, Func<Task<OffsetsReply>> commit)
    {
        RequestContext.Set(SenderKey, sender);
        RequestContext.Set(NumberKey, number);
        return await commit().ConfigureAwait(false);
    }

    /// <summary>Returns true if the current call may commit now. So may one that names no sender.</summary>
    public bool TryPass()
    {
        if (RequestContext.Get(SenderKey) is not Guid sender || RequestContext.Get(NumberKey) is not long number)
        {
            return true;
        }
        lock (_lastNumbers)
        {
            if (number == Registration)
            {
                if (_lastNumbers.Count >= SendersMax)
                {
                    _lastNumbers.Clear();
                }
                _lastNumbers.TryAdd(sender, number);
                return false;
            }
            if (!_lastNumbers.TryGetValue(sender, out long last) || number <= last)
            {
                return false;
            }
            _lastNumbers[sender] = number;
            return true;
        }
    }
}

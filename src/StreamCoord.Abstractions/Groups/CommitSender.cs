namespace StreamCoord.Groups;

/// <summary>The sender's side of <see cref="CommitOrder"/>. For one commit at a time.</summary>
internal sealed class CommitSender(Func<Guid> newId)
{
    // Null until a coordinator has registered it.
    private Guid? _sender;
    private long _lastNumber;

    /// <summary>Commits, and registers first if needed. After the <see cref="ChangeTickets.Refusal"/>, call it again.</summary>
    /// <param name="commit">Calls the group's grain.</param>
    /// <param name="ask">Makes an attempt, and may repeat it.</param>
    public async Task<OffsetsReply> SendAsync(Func<Task<OffsetsReply>> commit, Func<Func<Task<OffsetsReply>>, Task<OffsetsReply>> ask)
    {
        Guid sender = _sender ?? default;
        if (_sender is null)
        {
            OffsetsReply registered = await ask(() => CommitOrder.CallAsync(sender = newId(), CommitOrder.Registration, commit))
                .ConfigureAwait(false);
            if (registered.Error != ChangeTickets.Refusal)
            {
                return registered;
            }
            _sender = sender;
        }
        OffsetsReply reply = await ask(() => CommitOrder.CallAsync(sender, ++_lastNumber, commit)).ConfigureAwait(false);
        _sender = reply.Error == ChangeTickets.Refusal ? null : sender;
        return reply;
    }
}

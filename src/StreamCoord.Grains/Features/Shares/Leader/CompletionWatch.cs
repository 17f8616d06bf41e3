using StreamCoord.Clocks;
using StreamCoord.Groups;
using StreamCoord.Groups.Shares;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Puts completions into their transactions, and asks the coordinator until they have ended (ADR 0048). Called only by the grain.
/// </summary>
internal sealed class CompletionWatch(SharePartition core, ShareTerm term, TimeProvider time, Action changed)
{
    private const int DelayMsMin = 5;
    private const int DelayMsMax = 500;

    // By offset, the attempts to add it to its transaction. While one runs, a coordinator that lacks the offset does not mean an abort.
    private readonly Dictionary<long, Task> _open = [];
    private bool _isRunning;
    private int _delayMs = DelayMsMin;

    /// <summary>Watches the completions of an earlier leader.</summary>
    public void Resume(IEnumerable<long> offsets)
    {
        foreach (long offset in offsets)
        {
            Watch(offset, Task.CompletedTask);
        }
    }

    /// <summary>After a success, the record is finished if and only if the transaction commits.</summary>
    public Task<GroupReply> AddAsync(long offset, JobTransaction transaction, Task stored)
    {
        Task<GroupReply> attempt = AddAfterAsync();
        Watch(offset, Task.WhenAll(_open.GetValueOrDefault(offset, Task.CompletedTask), attempt));
        return attempt;

        async Task<GroupReply> AddAfterAsync()
        {
            await stored;
            return await term.AddCompletionAsync(offset, transaction);
        }
    }

    private void Watch(long offset, Task attempts)
    {
        (_open[offset], _delayMs) = (attempts, DelayMsMin);
        if (!_isRunning)
        {
            _isRunning = true;
            RunAsync().Ignore();
        }
    }

    private async Task RunAsync()
    {
        try
        {
            await AskUntilEndedAsync();
        }
        catch
        {
            // The next term asks again.
            term.End();
            throw;
        }
    }

    private async Task AskUntilEndedAsync()
    {
        while (_open.Count > 0 && !term.HasEnded)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(_delayMs), time);
            _delayMs = Math.Min(2 * _delayMs, DelayMsMax);
            KeyValuePair<long, Task>[] asked = [.. _open.Where(each => each.Value.IsCompleted)];
            if (asked.Length == 0 || await term.ListCompletionsAsync() is not { } known)
            {
                continue;
            }
            foreach ((long offset, Task attempts) in asked)
            {
                bool isOpen = known.TryGetValue(offset, out bool isCommitted) && !isCommitted;
                if (!isOpen && _open[offset] == attempts)
                {
                    _open.Remove(offset);
                    core.EndTransaction(offset, isCommitted, time.Read().SteadyMs);
                }
            }
            changed();
        }
        _isRunning = false;
    }
}

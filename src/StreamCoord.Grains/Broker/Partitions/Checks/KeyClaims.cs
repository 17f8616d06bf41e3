using StreamCoord.Records;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>The keys that appends to one partition are about to create. Memory only; thread-safe.</summary>
/// <remarks>
/// An append claims its keys before it asks the other partitions, so of two that race for a key, at least one meets the other's claim. The
/// lower partition wins: it overrules a claim that has not entered the log. Every other claim is awaited, so no two wait for each other.
/// </remarks>
internal sealed class KeyClaims
{
    // Guards _claims and the state of each.
    private readonly Lock _gate = new();
    private readonly HashSet<Claim> _claims = [];

    /// <summary>Claims keys until the result is disposed.</summary>
    public Claim Add(IEnumerable<ReadOnlyMemory<byte>> keys)
    {
        var claim = new Claim(this, [.. keys.Select(HashOf)]);
        lock (_gate)
        {
            _claims.Add(claim);
        }
        return claim;
    }

    /// <summary>Completes once no present claim can add one of another partition's keys to the log without asking again.</summary>
    public Task SettleAsync(IEnumerable<ReadOnlyMemory<byte>> keys, bool isForLowerPartition)
    {
        int[] hashes = [.. keys.Select(HashOf)];
        List<Task> ends = [];
        lock (_gate)
        {
            foreach (Claim claim in _claims.Where(claim => claim.Hashes.Overlaps(hashes)))
            {
                if (isForLowerPartition && !claim.IsFinal)
                {
                    claim.IsOverruled = true;
                }
                else
                {
                    ends.Add(claim.Ended);
                }
            }
        }
        return Task.WhenAll(ends);
    }

    // A collision costs only a wait, or another round of requests.
    private static int HashOf(ReadOnlyMemory<byte> key) => Partitioner.ForKey(key.Span, int.MaxValue);

    /// <summary>The keys of one append.</summary>
    internal sealed class Claim(KeyClaims owner, HashSet<int> hashes) : IDisposable
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public HashSet<int> Hashes => hashes;

        public Task Ended => _ended.Task;

        public bool IsOverruled { get; set; }

        public bool IsFinal { get; private set; }

        /// <summary>Returns true if the append may enter the log, and false if it must first ask the other partitions again.</summary>
        public bool TryMakeFinal()
        {
            lock (owner._gate)
            {
                (IsFinal, IsOverruled) = (!IsOverruled, false);
                return IsFinal;
            }
        }

        public void Dispose()
        {
            lock (owner._gate)
            {
                owner._claims.Remove(this);
            }
            _ended.TrySetResult();
        }
    }
}

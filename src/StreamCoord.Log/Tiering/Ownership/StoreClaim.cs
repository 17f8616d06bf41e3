using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// Gives a part of a store one owner at a time, without conditional writes (ADR 0041). A cluster owns it while a folder of claims holds
/// only its own, and those that it has replaced. Thread-safe. Calls throw <see cref="StoreOwnedException"/>, or another
/// <see cref="IOException"/> if the owner is unknown.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="ledger">The claims of this cluster.</param>
/// <param name="time">The clock.</param>
/// <param name="subject">Names what is owned, at the start of a sentence.</param>
/// <param name="holder">Tells an operator where this silo runs.</param>
public sealed class StoreClaim(IObjectStore store, IClaimLedger ledger, TimeProvider time, string subject, string holder)
{
    private const int HolderBytesMax = 512;

    // An immutable store refuses every deletion, and has more claims after each renewal.
    private const int RefusalsMax = 3;
    private const string Restriction = "This cluster reads there, but writes and deletes nothing.";
    private const string Choice =
        $"{Restriction} If it replaces the other cluster, stop that and run 'streamcoord storage take-over'. To keep both, run "
        + "'streamcoord storage branch-off'.";

    // A silo that writes renews its claim this often, so a copy that is older than this is noticed.
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ConflictValidity = TimeSpan.FromSeconds(2);

    private readonly string _run = RandomNumberGenerator.GetHexString(12, lowercase: true);

    // The newest renewal in each folder, and when it began. Its own lock.
    private readonly Dictionary<string, (Task Running, long At)> _renewals = [];

    // The folder in which the last check found another owner, and the message.
    private volatile Tuple<string, string>? _conflict;

    /// <summary>Whether to refuse an older copy of the store too. The records of a tier must not be spread over two places.</summary>
    public bool RefusesOlderStore { get; init; }

    /// <summary>
    /// Decides for a folder without any claim, as an older version leaves it: whether it was in use before this data directory existed.
    /// </summary>
    public Func<Task<bool>> PredatesDirectory { get; init; } = () => Task.FromResult(false);

    /// <summary>Whether a failure's message stems from a conflict, which may have ended since.</summary>
    public static bool IsConflict(string message) => message.Contains(Restriction, StringComparison.Ordinal);

    /// <summary>Describes the other owner that the last check of a folder found, or returns null.</summary>
    public string? FindConflict(string folder) => _conflict is var (contested, message) && contested == folder ? message : null;

    /// <summary>Completes if this silo may write. Renews the claim unless that was done recently.</summary>
    public Task RequireAsync(string folder)
    {
        lock (_renewals)
        {
            if (!_renewals.TryGetValue(folder, out (Task Running, long At) last) || IsOutdated(last.Running, time.GetElapsedTime(last.At)))
            {
                _renewals[folder] = last = (Task.Run(() => RenewAsync(folder, Mode.Write)), time.GetTimestamp());
            }
            return last.Running;
        }

        static bool IsOutdated(Task renewal, TimeSpan age) =>
            renewal.IsCompletedSuccessfully ? age >= Validity
            : renewal.Exception?.InnerException is StoreOwnedException ? age >= ConflictValidity
            : renewal.IsCompleted;
    }

    /// <summary>
    /// Renews the claim now, as a deletion requires. In a full store, the earlier claims are enough. Returns whether there were any: a
    /// missing mount has none.
    /// </summary>
    public Task<bool> ConfirmAsync(string folder) => RenewAsync(folder, Mode.Delete);

    /// <summary>Whether only a take-over lets this cluster write. Writes nothing, and forgets a conflict that has ended.</summary>
    public async Task<bool> IsForeignAsync(string folder)
    {
        Tuple<string, string>? conflict = _conflict;
        (List<Listed> claims, string? doubt) = await InspectAsync(folder);
        bool isForeign = doubt is not null || claims.Exists(claim => !claim.IsOwn);
        if (!isForeign && conflict?.Item1 == folder)
        {
            Interlocked.CompareExchange(ref _conflict, null, conflict);
        }
        return isForeign;
    }

    /// <summary>Makes this cluster the owner. The former owner notices at its next renewal.</summary>
    public Task TakeOverAsync(string folder) => RenewAsync(folder, Mode.TakeOver);

    // Of two clusters that write a claim and then list the folder, at least one sees the other's.
    private async Task<bool> RenewAsync(string folder, Mode mode)
    {
        (List<Listed> before, string? doubt) = await InspectAsync(folder);
        await (mode == Mode.TakeOver ? Task.CompletedTask : RefuseForeignAsync(folder, before));
        if (doubt is not null && mode != Mode.TakeOver)
        {
            throw Refuse(folder, doubt);
        }
        // Recorded before it is written, so that no silo of this cluster takes it for another's.
        Claims recorded = await RecordAsync(claims => claims.Add(_run, before.Max(claim => (int?)claim.Number) ?? 0));
        int number = recorded.NewestByRun[_run];
        string key = $"{folder}{number:D10}-{_run}";
        List<Listed> after;
        try
        {
            bool isWritten = await TryPutAsync(key, mayFail: mode == Mode.Delete && before.Count > 0);
            after = isWritten ? await ListAsync(folder, recorded) : [];
            await (mode == Mode.TakeOver ? Task.CompletedTask : RefuseForeignAsync(folder, after));
            // Another silo of this cluster may have replaced the claim already.
            if (isWritten && !after.Exists(claim => claim.IsOwn && claim.Number >= number))
            {
                throw new IOException($"{subject} does not list '{key}', which was just written. Check the mount or the bucket.");
            }
        }
        catch (IOException)
        {
            // Otherwise the claim would stop the owner.
            await store.DeleteAsync(key, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        await (RefusesOlderStore && after.Count > 0 ? RecordAsync(claims => claims.NoteStored(folder, number)) : Task.CompletedTask);
        await ReplaceAsync(folder, after, number);
        _conflict = null;
        return before.Count > 0;
    }

    // A claim that another cluster has made meanwhile must go. Of the others, a store that keeps them for a time frees the oldest first.
    private async Task ReplaceAsync(string folder, List<Listed> listed, int number)
    {
        int refusals = 0;
        foreach (
            Listed old in listed
                .Where(claim => !claim.IsOwn || claim.Number < number)
                .OrderBy(claim => (claim.Number < number, claim.Number))
        )
        {
            try
            {
                await (refusals < RefusalsMax ? store.DeleteAsync(old.Key, CancellationToken.None) : Task.CompletedTask);
            }
            catch (IOException) when (old.Number < number)
            {
                refusals++;
            }
        }
        await (refusals > 0 ? RecordAsync(claims => claims.NoteReplacing(folder, number)) : Task.CompletedTask);
    }

    private async Task<bool> TryPutAsync(string key, bool mayFail)
    {
        try
        {
            await store.PutAsync(key, Encoding.UTF8.GetBytes($"{holder}, at {time.GetUtcNow():u}\n"), CancellationToken.None);
            return true;
        }
        catch (IOException) when (mayFail)
        {
            return false;
        }
    }

    private async Task<Claims> RecordAsync(Func<Claims, Claims> change)
    {
        while (true)
        {
            Claims next = change(await ledger.ReadAsync());
            if (await ledger.TryWriteAsync(next))
            {
                return next;
            }
        }
    }

    // The stored claim is looked up before the listing, which must then show it or a newer one.
    private async Task<(List<Listed> Claims, string? Doubt)> InspectAsync(string folder)
    {
        Claims earlier = await ledger.ReadAsync();
        int stored = RefusesOlderStore ? earlier.FindStored(folder) : 0;
        List<Listed> claims = await ListAsync(folder, earlier);
        string? doubt =
            stored > 0 && !claims.Exists(claim => claim.Number >= stored)
                ? $"{subject} lacks what the cluster wrote last, so it is an older copy, or is not mounted. {Restriction} Check the "
                    + "location and the mount. If the newer state is lost, run 'streamcoord storage take-over'."
            : claims is [] && await PredatesDirectory()
                ? $"{subject} was in use before this data directory was created, so the directory is a copy or was moved. {Choice}"
            : null;
        return (claims, doubt);
    }

    // The ledger is read after the listing, so it has every listed claim of this cluster.
    private async Task<List<Listed>> ListAsync(string folder, Claims earlier)
    {
        List<(string Key, long SizeBytes)> objects = await store.ListFolderAsync(folder, CancellationToken.None).ToListAsync();
        Claims own = await ledger.ReadAsync();
        List<Listed> claims = [];
        foreach ((string key, long sizeBytes) in objects)
        {
            if (
                key[folder.Length..].Split('-') is [var digits, var run]
                && run.All(char.IsAsciiHexDigit)
                && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            )
            {
                claims.Add(new Listed(key, number, own.Contains(run, number), (int)Math.Min(sizeBytes, HolderBytesMax)));
            }
        }
        // If the replacing claim is gone without a newer one of this cluster, another cluster has deleted it.
        int replacing = earlier.Replacing.GetValueOrDefault(folder);
        return claims.Exists(claim => claim.IsOwn && claim.Number >= replacing)
            ? claims.ConvertAll(claim => claim with { IsOwn = claim.IsOwn || claim.Number < replacing })
            : claims;
    }

    private async Task RefuseForeignAsync(string folder, List<Listed> claims)
    {
        if (claims.FindLast(claim => !claim.IsOwn) is not { } foreign)
        {
            return;
        }
        byte[] content = new byte[foreign.SizeBytes];
        Task reading = store.GetAsync(foreign.Key, 0, content, CancellationToken.None);
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        string other = reading.IsCompletedSuccessfully ? $" ({Encoding.UTF8.GetString(content).ReplaceLineEndings(" ").Trim()})" : "";
        throw Refuse(
            folder,
            $"{subject} was last used by another cluster{other}. One of the two is a copy, or this one was moved or rolled back. {Choice}"
        );
    }

    private StoreOwnedException Refuse(string folder, string message)
    {
        _conflict = new(folder, message);
        return new StoreOwnedException(message);
    }

    private enum Mode
    {
        Write,
        Delete,
        TakeOver,
    }

    private sealed record Listed(string Key, int Number, bool IsOwn, int SizeBytes);
}

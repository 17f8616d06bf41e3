using System.Collections.Concurrent;
using StreamCoord.Log.Tiering;
using StreamCoord.Memory;

namespace StreamCoord.Grains.Encryption;

/// <summary>
/// Encrypts the objects of another store, and still reads its plain ones. Listings have the stored sizes. Thread-safe. A read throws
/// <see cref="MissingKeyException"/> if it lacks the key, and reports damage only if the object has changed or its key is abandoned.
/// </summary>
internal class EncryptedObjects(IObjectStore inner, IKeySource keys) : IObjectStore
{
    private const string Mark = "enc.";
    private const int EnvelopesMax = 10_000;

    // The headers of recently read objects; null for a plain one.
    private readonly ConcurrentDictionary<string, Envelope?> _envelopes = new();

    // The arrays of uploads are too large for the shared pool. The references are weak, so that an idle silo releases the memory.
    private readonly ConcurrentStack<WeakReference<byte[]>> _spare = [];

    public string KeyMark => keys.Ring.Newest is null ? "" : Mark;

    protected IKeySource Keys => keys;

    /// <summary>Returns the store itself in a host without keys.</summary>
    public static IObjectStore Around(IObjectStore store, IKeySource? keys) => keys is null ? store : new EncryptedObjects(store, keys);

    public async Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop)
    {
        if (await keys.ChooseAsync() is not { } secret)
        {
            await inner.PutAsync(IsMarked(key) ? throw new IOException($"'{key}' needs a key in Backup:KeyFile.") : key, content, stop);
            return;
        }
        // A whole object takes too long for a pool thread.
        ArraySegment<byte> stored = await Task.Factory.StartNew(
            () => Encrypt(secret, key, content),
            stop,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        await inner.PutAsync(key, stored, stop);
        // Not after a failure, because the store may still use the array.
        _spare.Push(new(stored.Array!));
        _envelopes.TryRemove(key, out _);
    }

    public async Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop)
    {
        // Every check of an object reads one of its ends, and must notice a header that has changed in the store.
        if (position > 0 && _envelopes.TryGetValue(key, out Envelope? known) && position + target.Length != known?.PlainBytes)
        {
            try
            {
                await ReadAsync(key, known, position, target, stop);
                return;
            }
            catch (InvalidDataException)
            {
                // Another silo may have repeated the upload, with a new salt.
            }
        }
        try
        {
            await ReadAsync(key, await ReadEnvelopeAsync(key, stop), position, target, stop);
        }
        catch (InvalidDataException damage)
        {
            throw TierException.Damaged(key, $"in its encryption. {damage.Message.TrimEnd('.')}");
        }
    }

    public IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(string folder, CancellationToken stop) =>
        inner.ListFolderAsync(folder, stop);

    public Task DeleteAsync(string key, CancellationToken stop) => inner.DeleteAsync(key, stop);

    /// <summary>Returns the id of the key of an object or archive; null if it is plain or gone, or its header is damaged.</summary>
    public async Task<string?> FindKeyIdAsync(string key, CancellationToken stop)
    {
        try
        {
            return (await ReadEnvelopeAsync(key, stop))?.KeyId;
        }
        catch (Exception failure) when (failure is InvalidDataException or FileNotFoundException)
        {
            return null;
        }
    }

    // An archive has no folder, and its name has the cluster's id, which may contain anything.
    private static bool IsMarked(string key) =>
        key.Contains('/') && key.AsSpan(key.LastIndexOf('/') + 1).Contains($".{Mark}", StringComparison.Ordinal);

    // Without the cluster's folder, so that an object can be copied to that of a restored cluster.
    private static string NameOf(string key) => key[(key.IndexOf('/') + 1)..];

    private ArraySegment<byte> Encrypt(EncryptionKey secret, string key, ArraySegment<byte> content)
    {
        int sizeBytes = checked((int)ObjectCipher.StoredSizeOf(content.Count));
        byte[] buffer =
            _spare.TryPop(out WeakReference<byte[]>? spare) && spare.TryGetTarget(out byte[]? kept) && kept.Length >= sizeBytes
                ? kept
                : GC.AllocateUninitializedArray<byte>(sizeBytes);
        ObjectCipher.Encrypt(secret, NameOf(key), content, buffer);
        return new(buffer, 0, sizeBytes);
    }

    private async Task<Envelope?> ReadEnvelopeAsync(string key, CancellationToken stop)
    {
        if (!IsMarked(key) && !await keys.IsInUseAsync())
        {
            return null;
        }
        Envelope? envelope = Envelope.Parse(await ReadStartAsync(key, stop));
        if (envelope is null && IsMarked(key))
        {
            throw new InvalidDataException("It has no encryption header.");
        }
        if (_envelopes.Count >= EnvelopesMax)
        {
            _envelopes.Clear();
        }
        return _envelopes[key] = envelope;
    }

    private async Task<byte[]> ReadStartAsync(string key, CancellationToken stop)
    {
        try
        {
            byte[] start = new byte[Envelope.SizeBytes];
            await inner.GetAsync(key, 0, start, stop);
            return start;
        }
        catch (TierException tooShort) when (tooShort.IsDamage)
        {
            return [];
        }
    }

    private async Task ReadAsync(string key, Envelope? envelope, long position, Memory<byte> target, CancellationToken stop)
    {
        if (envelope is null)
        {
            await inner.GetAsync(key, position, target, stop);
            return;
        }
        using ChunkCipher cipher = keys.Ring.Abandoned.Contains(envelope.KeyId)
            ? throw new InvalidDataException($"Its key {envelope.KeyId} is abandoned.")
            : envelope.Open(keys.Ring.Require(envelope.KeyId, key), NameOf(key));
        (long from, int sizeBytes) =
            position + target.Length <= envelope.PlainBytes
                ? ObjectCipher.Locate(position, target.Length, envelope.PlainBytes)
                : throw TierException.TooShort(key);
        byte[] chunks = ByteArrays.Rent(sizeBytes);
        await inner.GetAsync(key, from, chunks.AsMemory(0, sizeBytes), stop);
        ObjectCipher.Decrypt(cipher, chunks.AsSpan(0, sizeBytes), position, target.Span);
        // Not after a failure, because the store may still use the array.
        ByteArrays.Return(chunks);
    }
}

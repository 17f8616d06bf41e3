using StreamCoord.Grains.Encryption;

namespace StreamCoord.Grains.Backups;

/// <summary>Encrypts a store's archives too. Reading a changed one throws <see cref="InvalidDataException"/>. Thread-safe.</summary>
internal sealed class EncryptedStore : EncryptedObjects, IBackupStore
{
    private readonly IBackupStore _inner;

    public EncryptedStore(IBackupStore inner, IKeySource keys)
        : base(inner, keys) => _inner = inner;

    /// <summary>Receives the name of each archive that was read, and was not encrypted.</summary>
    public Action<string>? OnPlainArchive { get; init; }

    public Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop) => _inner.ListAsync(stop);

    public async Task WriteAsync(string name, Stream content, long expectedBytes, CancellationToken stop) =>
        await (
            await Keys.ChooseAsync() is { } key
                ? Piped.RunAsync(
                    (output, ended) => ArchiveCipher.EncryptAsync(key, content, output, ended),
                    input => _inner.WriteAsync(name, input, expectedBytes, stop),
                    stop
                )
                : _inner.WriteAsync(name, content, expectedBytes, stop)
        );

    public Task AbortAsync(string name, CancellationToken stop) => _inner.AbortAsync(name, stop);

    public Task ReadAsync(string name, Stream output, Action<long, long> progress, CancellationToken stop) =>
        Piped.RunAsync(
            (stored, ended) => _inner.ReadAsync(name, stored, progress, ended),
            async stored =>
            {
                if (!await ArchiveCipher.DecryptAsync(Keys.Ring, name, stored, output, stop))
                {
                    OnPlainArchive?.Invoke(name);
                }
            },
            stop
        );

    /// <summary>Describes the first of the archives whose key is missing, or returns null.</summary>
    /// <param name="archives">The archives.</param>
    /// <param name="lastUses">For each key, the number of the newest archive that has it. It decides for those in an archive class.</param>
    /// <param name="stop">Cancels the reads.</param>
    public async Task<string?> FindMissingKeyAsync(
        IEnumerable<StoredBackup> archives,
        IReadOnlyDictionary<string, long>? lastUses,
        CancellationToken stop
    )
    {
        foreach (StoredBackup archive in archives)
        {
            string? id;
            try
            {
                id = await FindKeyIdAsync(archive.Name, stop);
            }
            catch (ColdObjectException)
            {
                id = lastUses?.FirstOrDefault(use => use.Value >= archive.Number && Keys.Ring.Lacks(use.Key)).Key;
            }
            if (id is not null && Keys.Ring.Lacks(id))
            {
                return $"{archive.Name} needs the key {id}. Add it to Backup:KeyFile or, if it is lost, the line 'abandon {id}'.";
            }
        }
        return null;
    }
}

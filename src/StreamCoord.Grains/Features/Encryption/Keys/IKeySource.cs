namespace StreamCoord.Grains.Encryption;

/// <summary>Gives a store its keys. Thread-safe. Calls throw <see cref="IOException"/>.</summary>
internal interface IKeySource
{
    /// <summary>The keys that read.</summary>
    KeyRing Ring { get; }

    /// <summary>Returns false if nothing was ever encrypted, which spares readers the request for a header.</summary>
    ValueTask<bool> IsInUseAsync();

    /// <summary>Returns the key for new data, or null to leave it plain. Throws if nothing may be written now.</summary>
    ValueTask<EncryptionKey?> ChooseAsync();
}

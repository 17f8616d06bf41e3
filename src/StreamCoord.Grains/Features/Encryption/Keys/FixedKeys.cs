namespace StreamCoord.Grains.Encryption;

/// <summary>The keys of a program that opens a store without a cluster. Immutable.</summary>
internal sealed class FixedKeys(KeyRing ring) : IKeySource
{
    public KeyRing Ring => ring;

    public ValueTask<bool> IsInUseAsync() => new(true);

    public ValueTask<EncryptionKey?> ChooseAsync() => new(ring.Newest);
}

namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>The checksum of ZooKeeper's files (RFC 1950), which .NET does not expose. Pure.</summary>
internal static class Adler32
{
    public const uint Initial = 1;

    private const uint Modulus = 65_521;

    // The longest run whose sums fit in 32 bits.
    private const int RunBytesMax = 5_552;

    public static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        (uint low, uint high) = (checksum & 0xffff, checksum >> 16);
        while (!bytes.IsEmpty)
        {
            int length = Math.Min(bytes.Length, RunBytesMax);
            foreach (byte value in bytes[..length])
            {
                low += value;
                high += low;
            }
            (low, high) = (low % Modulus, high % Modulus);
            bytes = bytes[length..];
        }
        return (high << 16) | low;
    }
}

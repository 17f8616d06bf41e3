using System.Globalization;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Output;

/// <summary>A Stat as zkCli prints it.</summary>
internal static class StatText
{
    /// <summary>Writes a Stat in the order and with the names of zkCli.</summary>
    public static void Write(TextWriter writer, Stat stat)
    {
        writer.WriteLine($"cZxid = {stat.Czxid}");
        writer.WriteLine($"ctime = {TimeOf(stat.Ctime)}");
        writer.WriteLine($"mZxid = {stat.Mzxid}");
        writer.WriteLine($"mtime = {TimeOf(stat.Mtime)}");
        writer.WriteLine($"pZxid = {stat.Pzxid}");
        writer.WriteLine($"cversion = {stat.Cversion}");
        writer.WriteLine($"dataVersion = {stat.Version}");
        writer.WriteLine($"aclVersion = {stat.Aversion}");
        writer.WriteLine($"ephemeralOwner = {stat.EphemeralOwner}");
        writer.WriteLine($"dataLength = {stat.DataLength}");
        writer.WriteLine($"numChildren = {stat.NumChildren}");
    }

    private static string TimeOf(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("ddd MMM dd HH:mm:ss 'UTC' yyyy", CultureInfo.InvariantCulture);
}

using System.Globalization;

namespace StreamCoord.Api;

/// <summary>Writes numbers, sizes and durations for people, alike in the tool and the console. Pure.</summary>
public static class Amounts
{
    private static readonly string[] SizeUnits = ["B", "kB", "MB", "GB", "TB", "PB"];

    /// <summary>A number with separators, and with a decimal place below ten.</summary>
    public static string Count(double value) => value.ToString(value < 10 ? "0.#" : "N0", CultureInfo.InvariantCulture);

    /// <summary>A size in decimal units.</summary>
    public static string Size(double bytes)
    {
        int unit = (int)Math.Clamp(Math.Log10(Math.Max(bytes, 1)) / 3, 0, SizeUnits.Length - 1);
        return $"{Count(bytes / Math.Pow(1_000, unit))} {SizeUnits[unit]}";
    }

    /// <summary>A duration in the largest unit of which it has two.</summary>
    public static string Duration(double seconds) =>
        seconds switch
        {
            < 120 => $"{Count(seconds)} s",
            < 7_200 => $"{Count(seconds / 60)} min",
            < 172_800 => $"{Count(seconds / 3_600)} h",
            _ => $"{Count(seconds / 86_400)} days",
        };
}

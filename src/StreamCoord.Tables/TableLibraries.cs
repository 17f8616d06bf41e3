using System.Runtime.CompilerServices;

namespace StreamCoord.Tables;

/// <summary>The libraries that write the formats. They are loaded on first use, and an app that embeds the server may lack them.</summary>
internal static class TableLibraries
{
    /// <summary>Loads them. Returns why that fails, or null.</summary>
    public static string? FindObstacle()
    {
        try
        {
            Load();
            return null;
        }
        catch (Exception failure) when (failure is IOException or TypeLoadException or BadImageFormatException)
        {
            return failure is DllNotFoundException
                ? "ParquetSharp has no native library for this platform. It needs glibc on Linux, or Windows or macOS."
                : "Tables need the packages ParquetSharp and Apache.Avro. Add both to the program that hosts StreamCoord.";
        }
    }

    // Compiling this method loads the assemblies, so that must happen inside the caller's try.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Load()
    {
        ParquetSharp.LogicalType.String().Dispose();
        _ = Avro.Schema.Parse("\"null\"");
    }
}

using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Confluent.Kafka;

namespace StreamCoord.TestSupport.Initializers;

/// <summary>
/// Makes Confluent.Kafka load the self-contained librdkafka from its package. By default it tries a build that needs another distribution's
/// library, then falls back to the system's older librdkafka, which lacks many required features.
/// </summary>
internal static class OwnLibrary
{
    private static readonly string Path = System.IO.Path.Combine(
        AppContext.BaseDirectory,
        "runtimes",
        $"linux-{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}",
        "native",
        "centos8-librdkafka.so"
    );

    [ModuleInitializer]
    internal static void Choose()
    {
        if (File.Exists(Path))
        {
            NativeLibrary.SetDllImportResolver(typeof(Library).Assembly, Resolve);
        }
    }

    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? searchPath) =>
        name == "librdkafka" ? NativeLibrary.Load(Path) : 0;
}

using System.Reflection;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Detects StreamCoord packages of different versions in one process. NuGet only warns when an app overrides an exact version range.
/// </summary>
internal static class PackageVersions
{
    private static readonly Assembly Server = typeof(PackageVersions).Assembly;

    /// <summary>The silo's version, without build metadata.</summary>
    public static string Current { get; } = VersionOf(Server);

    /// <summary>Checks the assemblies that are loaded or that the server's parts reference.</summary>
    /// <exception cref="StartRefusedException">One of them has another version.</exception>
    public static void Check()
    {
        Assembly? other = ReferencesOf(Server)
            .SelectMany(ReferencesOf)
            .Concat(AppDomain.CurrentDomain.GetAssemblies().Where(assembly => HasOurPrefix(assembly.GetName())))
            .Where(assembly => assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product == nameof(StreamCoord))
            .FirstOrDefault(assembly => VersionOf(assembly) != Current);
        if (other is not null)
        {
            throw new StartRefusedException(
                $"{other.GetName().Name} {VersionOf(other)} cannot run with StreamCoord.Server {Current}. "
                    + "Use the same version of all StreamCoord packages."
            );
        }
    }

    private static IEnumerable<Assembly> ReferencesOf(Assembly assembly) =>
        assembly.GetReferencedAssemblies().Where(HasOurPrefix).Select(Assembly.Load);

    private static bool HasOurPrefix(AssemblyName name) => name.Name?.StartsWith("StreamCoord.", StringComparison.Ordinal) == true;

    private static string VersionOf(Assembly assembly) =>
        assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}

using System.Reflection;
using System.Runtime.Loader;

namespace StreamCoord.Architecture.Tests.Suite;

/// <summary>All test methods of the repository, read from the built test projects.</summary>
internal static class TestCatalog
{
    private static readonly Lazy<Entry[]> Entries = new(() => [.. Projects.SelectMany(Read)]);

    /// <summary>The folder names of the test projects.</summary>
    public static string[] Projects =>
        [.. Directory.GetDirectories(Path.Combine(Repository.Root, "tests"), "*.Tests").Select(folder => Path.GetFileName(folder))];

    public static IReadOnlyList<Entry> Tests => Entries.Value;

    /// <summary>A project's assembly, in the configuration of this one.</summary>
    public static string AssemblyOf(string project)
    {
        string output = Path.GetRelativePath(Path.Combine(Repository.Root, "tests", "Architecture.Tests"), AppContext.BaseDirectory);
        return Path.Combine(Repository.Root, "tests", project, output, $"{project}.dll");
    }

    private static IEnumerable<Entry> Read(string project) =>
        from type in new ProjectContext(AssemblyOf(project)).LoadFromAssemblyPath(AssemblyOf(project)).GetExportedTypes()
        where !type.IsAbstract || type.IsSealed
        from method in type.GetMethods()
        let fact = method.GetCustomAttribute<FactAttribute>()
        where fact is not null
        select new Entry(project, $"{type.FullName}.{method.Name}", RunsInAttribute.TierOf(type, method), fact);

    /// <summary>A test method.</summary>
    /// <param name="Project">Its project's folder.</param>
    /// <param name="Name">Its full name.</param>
    /// <param name="Tier">Its tier.</param>
    /// <param name="Fact">Its fact or theory attribute.</param>
    internal sealed record Entry(string Project, string Name, TestTier Tier, FactAttribute Fact);

    /// <summary>Takes assemblies from this process where it has them, so that the attributes are the same types as here.</summary>
    private sealed class ProjectContext(string assembly) : AssemblyLoadContext
    {
        private readonly AssemblyDependencyResolver _resolver = new(assembly);

        protected override Assembly? Load(AssemblyName assemblyName) =>
            !File.Exists(Path.Combine(AppContext.BaseDirectory, $"{assemblyName.Name}.dll"))
            && _resolver.ResolveAssemblyToPath(assemblyName) is { } path
                ? LoadFromAssemblyPath(path)
                : null;
    }
}

using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace StreamCoord.Architecture.Tests;

/// <summary>Every page with C# has a complete program, which begins with its using directives and compiles as it is.</summary>
public sealed partial class PageProgramTests
{
    // Those of a new console project, and those that Orleans' packages add to it.
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Orleans;
        global using Orleans.Hosting;
        global using Orleans.Runtime;
        """;

    private static readonly Lazy<MetadataReference[]> References = new(() =>
        [
            .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
                .Split(Path.PathSeparator)
                .Select(path => MetadataReference.CreateFromFile(path)),
        ]
    );

    public static TheoryData<string> Pages =>
        [.. Repository.Files("docs", ".md").Where(page => Repository.Read(page).Contains("```csharp", StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(Pages))]
    public void APage_HasAProgramThatCompiles(string page)
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        string program = Assert.Single(ProgramBlock().Matches(Repository.Read(page))).Groups[1].Value;

        var compilation = CSharpCompilation.Create(
            "Example",
            new[] { ImplicitUsings, program }.Select(text => CSharpSyntaxTree.ParseText(text, cancellationToken: stop)),
            References.Value,
            new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable)
        );

        // CS1701 and CS1702 report a library that was built for an earlier .NET. The SDK hides them too.
        Assert.Empty(
            compilation
                .GetDiagnostics(stop)
                .Where(each => each.Severity >= DiagnosticSeverity.Warning && each.Id is not ("CS1701" or "CS1702"))
                .Select(each => each.ToString())
        );
    }

    [GeneratedRegex("```csharp\n(using [A-Z][A-Za-z.]*;.*?)```", RegexOptions.Singleline)]
    private static partial Regex ProgramBlock();
}

using System.IO.Compression;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace StreamCoord.Packaging.Tests;

/// <summary>The content of a .nupkg file.</summary>
internal sealed record Package(XDocument Manifest, string Readme, string[] Files, long SizeBytes)
{
    public string Id => Elements("id").Single().Value;

    public bool IsLibrary => !Elements("packageType").Any();

    public Dictionary<string, string> Dependencies =>
        Elements("dependency").ToDictionary(each => each.Attribute("id")!.Value, each => each.Attribute("version")!.Value);

    /// <summary>This package and those that its README tells the user to add.</summary>
    public IEnumerable<string> ExamplePackages =>
        Regex.Matches(Readme, @"dotnet add package ([\w.]+)").Select(match => match.Groups[1].Value).Union([Id]);

    public static Package Read(string path)
    {
        using ZipArchive zip = ZipFile.OpenRead(path);
        using Stream manifest = zip.Entries.Single(entry => Path.GetExtension(entry.Name) == ".nuspec").Open();
        using var readme = new StreamReader(zip.GetEntry("README.md")!.Open());
        return new Package(
            XDocument.Load(manifest),
            readme.ReadToEnd(),
            [.. zip.Entries.Select(entry => entry.Name)],
            new FileInfo(path).Length
        );
    }

    public IEnumerable<XElement> Elements(string name) => Manifest.Descendants().Where(element => element.Name.LocalName == name);

    /// <summary>The README's first code block in a language; empty if there is none.</summary>
    public string Block(string language) => Regex.Match(Readme, $"```{language}\n(.*?)\n```", RegexOptions.Singleline).Groups[1].Value;
}
